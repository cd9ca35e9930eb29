// Preflight checks: what blocks first, what passed folded.
import { h } from './dom.js';
import { folded } from './parts.js';
import { badge } from './signs.js';
import { count, word } from './words.js';

const MOST_SKIPPED = 3;

/** @param {Api.CheckResult[]} checks @param {Api.Verdict} verdict */
export const withVerdict = (checks, verdict) => checks.filter((check) => check.verdict === verdict);

/** What follows an empty line is a script. @param {string} text */
function remedy(text) {
  const [advice, ...script] = text.split('\n\n');
  return [
    h('p.remedy', `Fix: ${advice}`),
    script.length > 0 && h('pre.script', script.join('\n\n')),
  ];
}

/** @param {Api.CheckResult} check */
const item = (check) =>
  h(
    'li',
    { key: check.id },
    h('p.head', badge(word('Verdict', check.verdict)), h('b', check.id), ' ', check.title),
    check.evidence && h('p', check.evidence),
    check.remedy && check.verdict !== 'VERDICT_PASS' && remedy(check.remedy),
    check.waived_by && h('p.remedy', `Waived by ${check.waived_by}: ${check.waived_reason}`),
  );

/** @param {Api.CheckResult[]} checks */
export function checkList(checks) {
  const passed = withVerdict(checks, 'VERDICT_PASS');
  /** @type {Api.Verdict[]} */
  const first = ['VERDICT_BLOCK', 'VERDICT_WAIVED', 'VERDICT_WARN', 'VERDICT_NOT_CHECKED'];
  const failed = first.flatMap((verdict) => withVerdict(checks, verdict));
  // One cause, such as an unreachable cluster, can keep dozens from running.
  const skipped = failed.filter((one) => one.not_checked || one.verdict === 'VERDICT_NOT_CHECKED');
  const hidden = skipped.slice(MOST_SKIPPED);
  const open = failed.filter((check) => !hidden.includes(check));
  return [
    open.length > 0 && h('ul.checks', open.map(item)),
    hidden.length > 0 &&
      folded(
        badge('NOT CHECKED', `${count(hidden.length, 'more check')} could not run`),
        h('ul.checks', hidden.map(item)),
      ),
    passed.length > 0 &&
      folded(
        badge('PASS', `${count(passed.length, 'check')} passed`),
        h('ul.checks', passed.map(item)),
      ),
  ];
}
