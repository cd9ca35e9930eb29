// A plan with its checks, and Start. Its id is in the address, so a colleague reviews the same one.
import { ask } from './ask.js';
import { checkList, withVerdict } from './checks.js';
import { h } from './dom.js';
import { call, may, page, Refusal } from './page.js';
import { ago, command, facts, link, section } from './parts.js';
import { badge } from './signs.js';
import { clock, count, memberName, span, versions, word } from './words.js';

/** Makes a plan and shows it. @param {Partial<Api.CreatePlanRequest>} request */
export async function makePlan(request) {
  const { plan } = await call('RolloutService/CreatePlan', request);
  location.hash = link('plan', plan?.id ?? '');
}

/** @param {Api.Plan} plan */
const again = (plan) =>
  makePlan({
    cluster: plan.cluster,
    kind: plan.kind,
    strategy: plan.strategy,
    to_version: plan.to_version,
  });

/** Members by batch, in their order; many of one batch are one line. @param {Api.Plan} plan */
function batches(plan) {
  /** @type {Map<number, Api.PlannedMember[]>} */
  const found = new Map();
  for (const member of plan.members)
    found.set(member.batch, [...(found.get(member.batch) ?? []), member]);
  return h(
    'ol.batches',
    [...found].map(([batch, members]) => {
      const names = members.map(({ member }) => memberName(member));
      const [{ note, kept_out }] = /** @type {[Api.PlannedMember]} */ (members);
      return h(
        'li',
        { key: String(batch) },
        h('span.dim', `batch ${batch}`),
        h(
          'b',
          names.length > 4
            ? `${count(names.length, 'member')} ${names[0]} … ${names.at(-1)}`
            : names.join(', '),
        ),
        h('span.dim', note || (kept_out ? `${kept_out.rule}: ${kept_out.reason}` : '')),
      );
    }),
  );
}

/** @param {Api.Plan} plan */
function snapshotWords(plan) {
  if (!plan.repository) return plan.backup;
  const verified = plan.repository_verified_nodes;
  return `${plan.snapshot} in repository ${plan.own_repository || plan.repository}, ${
    verified
      ? `verified by ${verified} of ${count(plan.members.length, 'node')}`
      : 'registered and verified when the rollout starts'
  }`;
}

/** @param {string} id @returns {import('./page.js').Screen} */
export function planScreen(id) {
  /** @type {Api.Plan | undefined} */
  let plan;
  let busy = false;
  let refused = '';
  /** What has changed since it was made. @type {string[]} */
  let changes = [];

  /** @param {Api.Plan} plan */
  const start = (plan) =>
    ask({
      title: `Start the ${word('RolloutKind', plan.kind).toLowerCase()}: ${plan.cluster}`,
      text: plan.promises.join(' · ') || versions(plan.from_version, plan.to_version),
      button: 'Start',
      command: `drover apply ${plan.id}`,
      act: async () => {
        try {
          const { rollout } = await call('RolloutService/StartRollout', { plan_id: plan.id });
          location.hash = link('rollout', rollout?.id ?? '');
        } catch (error) {
          if (error instanceof Refusal) changes = error.detail.changes ?? [];
          throw error;
        }
      },
    });
  /** @param {Api.Plan} plan */
  const renew = async (plan) => {
    [busy, refused] = [true, ''];
    page.draw();
    try {
      await again(plan);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      refused = error.message;
    }
    busy = false;
    page.draw();
  };

  return {
    title: () => (plan ? `Plan · ${plan.cluster}` : 'Plan'),
    load: async () => {
      plan = (await call('RolloutService/GetPlan', { id })).plan;
    },
    view: () => {
      if (!plan) return '';
      const made = plan;
      const kind = word('RolloutKind', made.kind).toLowerCase();
      const blocking = withVerdict(made.checks, 'VERDICT_BLOCK');
      const warnings = withVerdict(made.checks, 'VERDICT_WARN');
      const unknown = withVerdict(made.checks, 'VERDICT_NOT_CHECKED');
      const hosts = new Set(made.members.map(({ member }) => member?.host)).size;
      const can = made.startable && !blocking.length;
      return [
        h(
          'header.title',
          h('h1', h('a', { href: link('cluster', made.cluster) }, made.cluster)),
          h(
            'p.state',
            can
              ? badge(warnings.length + unknown.length ? 'WARN' : 'PASS', 'can be started')
              : badge('BLOCK', 'can’t be started'),
          ),
          h(
            'p.what',
            `${kind} ${versions(made.from_version, made.to_version)} · ${word('Strategy', made.strategy).toLowerCase()} · ${count(made.members.length, 'member')} on ${count(hosts, 'host')} · planned by ${made.created_by} `,
            ago(made.created_at),
          ),
        ),
        made.undoes &&
          h(
            'p.reason',
            made.reverts
              ? `reverts rollback ${made.reverts}: ${made.loss}`
              : `undoes rollout ${made.undoes} by tier ${made.tier}: ${made.loss}`,
          ),
        changes.length > 0 &&
          section(
            'Changed since it was made',
            h(
              'ul.points',
              changes.map((change) => h('li', change)),
            ),
          ),
        section('Checks', checkList(made.checks)),
        h(
          'div.actions',
          can &&
            !changes.length &&
            may('RolloutService/StartRollout') &&
            h(
              'button',
              { key: 'start', class: 'first', onclick: () => start(made) },
              `Start the ${kind}`,
            ),
          may('RolloutService/CreatePlan') &&
            h(
              'button',
              { key: 'again', disabled: busy, onclick: () => renew(made) },
              busy ? 'Looks at the cluster …' : 'Check again',
            ),
        ),
        refused && h('p.refused', { role: 'alert' }, badge('FAILED', refused)),
        made.hops.length > 1 &&
          section(
            'Way',
            h(
              'ol.batches',
              made.hops.map((hop) =>
                h(
                  'li',
                  h('b', versions(hop.from_version, hop.to_version)),
                  h('span', hop.needs.map((need) => need.text).join(' · ')),
                ),
              ),
            ),
          ),
        section('Batches', batches(made), made.slowed_by && h('p', made.slowed_by)),
        facts([
          [
            'expected',
            made.expected && [
              clock(span(made.expected)),
              made.expected_from && ` (${made.expected_from})`,
            ],
          ],
          ['snapshot', snapshotWords(made)],
          ['images', made.prefetch_images.join(', ')],
          [
            'companions',
            made.companions
              .map(({ member, to_image }) => `${memberName(member)} to ${to_image}`)
              .join(', '),
          ],
          ['promises', made.promises.join(' · ')],
        ]),
        made.ways_back.length > 0 &&
          section(
            'Way back',
            h(
              'ul.points',
              made.ways_back.map((way) => h('li', way)),
            ),
          ),
        blocking.length > 0 &&
          command(
            `drover plan ${made.cluster} --to ${made.to_version} --waive ${blocking[0]?.id} --reason TEXT`,
            'An administrator can go on although a check blocks. The plan keeps who and why.',
          ),
      ];
    },
  };
}
