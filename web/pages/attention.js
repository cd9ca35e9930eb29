// Renders the controller's list of what needs attention. The browser never adds to it or hides part of it.
import { approveButton, asks, nextSteps } from './ask.js';
import { h } from './dom.js';
import { byName } from './lists.js';
import { call, may } from './page.js';
import { ago, command, folded, link, screenAddress } from './parts.js';
import { reasonOf } from './rollout.js';
import { badge, signOf } from './signs.js';
import { count, waitReason, word } from './words.js';

const MOST_NAMES = 8;
// The summary links to the screen that shows the same.
const SHOW_COMMAND = /^drover (rollout|cluster|host) show /;
const HEALTH = ['red', 'unreachable', 'unknown', 'yellow', 'green'];

/** All pages of the list. */
export async function loadAttention() {
  const all = await call('AttentionService/GetAttention', {});
  for (let page_token = all.next_page_token; page_token;) {
    const next = await call('AttentionService/GetAttention', { page_token });
    all.items.push(...next.items);
    page_token = next.next_page_token;
  }
  return all;
}

/** @param {Api.AttentionItem} item */
export const severityOf = (item) => word('Severity', item.severity);

/** The summary, linked to the screen that has the details and actions. @param {Api.AttentionItem} item */
export function summaryLink({ summary, rollout_id, campaign_id, host, clusters: [cluster] }) {
  const targets = { rollout: rollout_id, campaign: campaign_id, host, cluster: cluster ?? '' };
  const target = Object.entries(targets).find(([, name]) => name);
  return target ? h('a', { href: link(...target) }, summary) : summary;
}

/** @param {string[]} clusters */
function clusterLinks(clusters) {
  const links = h(
    'p.names',
    clusters.map((name) => h('a', { href: link('cluster', name) }, name)),
  );
  return clusters.length > MOST_NAMES ? folded(count(clusters.length, 'cluster'), links) : links;
}

/** @param {Api.AttentionItem} item */
const dismiss = ({ subject, summary }) =>
  asks({
    title: `Dismiss ${subject}`,
    text: `Removes “${summary}” from this list for all users and resolves its alerts. No cluster is changed.`,
    button: 'Dismiss',
    command: `drover dismiss ${subject}`,
    act: async () => {
      await call('AttentionService/DismissAttention', { subject });
    },
  });

/** @param {Api.AttentionItem} item @param {Api.Rollout[]} rollouts */
function itemReason(item, rollouts) {
  if (item.kind === 'ATTENTION_KIND_ROLLOUT_LATE') return waitReason(item);
  const rollout = rollouts.find(({ id }) => id === item.rollout_id);
  return item.kind === 'ATTENTION_KIND_ROLLOUT_APPROVAL' && rollout
    ? reasonOf(rollout)
    : item.reason;
}

/** @typedef {[Api.AttentionItem, ...Api.AttentionItem[]]} Problem its most severe item comes first */

/** Items of a cluster that have the same next steps, such as a failed upgrade and its missing node, are one problem.
 * @param {Api.AttentionItem[]} items @returns {Problem[]} */
export function byCause(items) {
  /** @type {Map<string, Problem>} */
  const problems = new Map();
  for (const item of items) {
    const steps = item.next_steps.map((step) => step.command);
    const key = JSON.stringify(steps.length ? [item.clusters, steps] : item.subject);
    const known = problems.get(key);
    if (known) known.push(item);
    else problems.set(key, [item]);
  }
  return [...problems.values()];
}

/** @param {Api.AttentionItem} item @param {Api.Rollout[]} rollouts */
const details = (item, rollouts) => [
  item.reason &&
    itemReason(item, rollouts)
      .split('\n')
      .map((line) => h('p', line)),
  item.clusters.some((name) => !item.summary.includes(name)) && clusterLinks(item.clusters),
];

/** @param {Problem} problem @param {Api.Rollout[]} rollouts */
function problemCard(problem, rollouts) {
  const [item, ...others] = problem;
  return h(
    'li',
    { key: item.subject, class: signOf(severityOf(item)).tone },
    h('p.state', badge(severityOf(item))),
    h(
      'div',
      h('b', summaryLink(item)),
      details(item, rollouts),
      others.map((other) => [h('p', summaryLink(other)), details(other, rollouts)]),
      item.next_steps.length > 0
        ? nextSteps(item.next_steps)
        : item.command && !SHOW_COMMAND.test(item.command) && command(item.command),
    ),
    h(
      'p.aside',
      item.since && ago(item.since),
      problem.map((one) => [
        approveButton(one),
        one.dismissible &&
          may('AttentionService/DismissAttention') &&
          h('button.small', { onclick: dismiss(one) }, 'Dismiss'),
      ]),
    ),
  );
}

/** @param {Problem[]} problems @param {Api.Rollout[]} rollouts those that the screen has loaded */
export const attentionList = (problems, rollouts) =>
  h(
    'ul.cards.attention',
    problems.map((problem) => problemCard(problem, rollouts)),
  );

/** Compares with the newest version of the same major that the fleet runs. @param {string} version @param {Record<string, number>} counts */
function behind(version, counts) {
  const major = `${version.split('.')[0]}.`;
  const newest = Object.keys(counts)
    .filter((one) => counts[one] && one.startsWith(major))
    .sort(byName)
    .at(-1);
  return newest && newest !== version && h('small', `older than ${newest}`);
}

/** Clusters by health and by version. Each count links to those clusters. @param {Api.GetAttentionResponse} attention */
export function clusterCounts({ clusters_by_health, clusters_by_version }) {
  /** @param {string} by @param {Record<string, number>} counts @param {(a: string, b: string) => number} order */
  const tiles = (by, counts, order) =>
    h(
      'div',
      h('h2', `Clusters by ${by}`),
      h(
        'ul',
        Object.keys(counts)
          .filter((name) => counts[name])
          .sort(order)
          .map((name) => {
            const href = link('clusters', by, name);
            const chosen = href === screenAddress();
            return h(
              'li',
              { key: name },
              h(
                'a',
                { href: chosen ? link('clusters') : href, 'aria-current': chosen && 'true' },
                h('b', counts[name]),
                by === 'health' ? badge(name) : [h('span', name), behind(name, counts)],
              ),
            );
          }),
      ),
    );
  return (
    Object.values(clusters_by_health).some(Boolean) &&
    h(
      'section.tiles',
      { key: 'counts' },
      tiles('health', clusters_by_health, (a, b) => HEALTH.indexOf(a) - HEALTH.indexOf(b)),
      tiles('version', clusters_by_version, byName),
    )
  );
}
