// A plan with its checks, and Start. Its id is in the address, so a colleague reviews the same one.
import { asks } from './ask.js';
import { checkList, withVerdict } from './checks.js';
import { h } from './dom.js';
import { call, may, page, Refusal } from './page.js';
import { ago, command, facts, link, section } from './parts.js';
import { badge } from './signs.js';
import {
  brief,
  bytes,
  capitalized,
  clock,
  count,
  memberName,
  person,
  span,
  versions,
  word,
} from './words.js';

/** By tier. @type {Record<number, string>} */
const ROLLBACK_METHODS = {
  1: 'by rebuilding the upgraded nodes from the others',
  2: 'from the volume backups',
  3: 'from the snapshot, into a new cluster',
};

/** Opens an address later, unless the user has left the present screen by then. */
function opener() {
  const from = location.hash;
  return (/** @type {string} */ address) => {
    if (location.hash === from) location.hash = address;
  };
}

/** Makes a plan and shows it. @param {Partial<Api.CreatePlanRequest>} request */
async function makePlan(request, open = opener()) {
  const { plan } = await call('RolloutService/CreatePlan', request);
  open(link('plan', plan?.id ?? ''));
}

/** Shows the step that the command line would take. @param {Partial<Api.CreatePlanRequest>} goal */
export async function planGoal(goal) {
  const open = opener();
  // The plan reports any error.
  const route = await call('RolloutService/FindRoute', {
    goal: /** @type {Api.CreatePlanRequest} */ (goal),
  }).catch(() => undefined);
  if (!route) return makePlan(goal, open);
  const { step, text, rollout, to_version, image, adopt, choices } = route;
  if (step === 'ROUTE_STEP_PLAN') {
    const instead = to_version && { to_version, image, adopt };
    return makePlan({ ...goal, ...instead, ...(rollout && { ends: rollout.id }) }, open);
  }
  if (rollout && step !== 'ROUTE_STEP_REPAIR' && step !== 'ROUTE_STEP_DECISION') {
    return open(link('rollout', rollout.id));
  }
  const typed = goal.to_version
    ? `drover upgrade ${goal.cluster} --to ${goal.to_version}`
    : `drover restart ${goal.cluster}`;
  const commands = step === 'ROUTE_STEP_REPAIR' ? [typed] : choices.map((one) => one.command);
  const run = commands.length > 0 ? ` Run: ${commands.join(', or: ')}` : '';
  throw new Refusal(409, 'FAILED_PRECONDITION', text + run);
}

/**
 * Sends the plan's own request again.
 * @param {Api.GetPlanResponse} saved
 * @param {Partial<Api.RollBackRolloutRequest>} [change] of a rollback's
 */
async function again({ request, rollback }, change) {
  if (!rollback) return makePlan(request ?? {});
  const open = opener();
  const { plan } = await call('RolloutService/RollBackRollout', { ...rollback, ...change });
  open(plan ? link('plan', plan.id) : link('rollout', rollback.id));
}

/** @param {Api.Plan} plan */
const firstHopOnly = (plan) =>
  plan.final_version &&
  `This plan covers hop 1 of ${plan.hops.length} only: the cluster will run ${plan.to_version}, not ${plan.final_version}.`;

/** Does what `drover upgrade` does. @param {Api.Plan} plan @param {Api.CreatePlanRequest} request */
const startAllHops = (plan, request) =>
  asks({
    title: `Upgrade ${plan.cluster} to ${plan.final_version}`,
    text: [
      `Starts a campaign that checks, plans and runs each hop in turn: ${[plan.from_version, ...plan.hops.map((hop) => hop.to_version)].join(' → ')}.`,
      request.accept_no_return && '\nIt will not pause for approval at the point of no return.',
    ],
    button: 'Start',
    act: async () => {
      const { campaign } = await call('CampaignService/StartCampaign', { plan: request });
      location.hash = link('campaign', campaign?.id ?? '');
    },
  });

/** Why there is no Start button; empty if there is one. @param {Api.GetPlanResponse} saved @param {boolean} stale */
function obstacle({ plan, started, start_refusal }, stale) {
  if (stale) return badge('BLOCK', 'out of date');
  if (started)
    return badge('PLANNED', h('a', { href: link('rollout', plan?.id ?? '') }, 'already started'));
  if (!plan?.startable) return badge('BLOCK', 'blocked by a check');
  return start_refusal && badge('WARN', 'cannot start now');
}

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
            ? `${count(names.length, 'node')} ${names[0]} … ${names.at(-1)}`
            : names.join(', '),
        ),
        h('span.dim', note || kept_out?.reason),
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
      ? `verified by ${count(verified, 'node')}`
      : 'registered and verified when the rollout starts'
  }`;
}

/** @param {Api.SnapshotCost} cost */
function costWords({ copy_bytes, total_bytes, expected, basis }) {
  const total = total_bytes === undefined ? '' : bytes(total_bytes);
  return copy_bytes === undefined
    ? `unknown${total && `, up to ${total}`} (${basis})`
    : `about ${bytes(copy_bytes)} of ${total}, in about ${brief(span(expected))} (${basis})`;
}

/** @param {string} id @returns {import('./page.js').Screen} */
export function planScreen(id) {
  /** @type {Api.GetPlanResponse | undefined} */
  let saved;
  /** @type {Api.CheckDefinition[] | undefined} */
  let definitions;
  let busy = false;
  let refused = '';
  /** What has changed since it was made. @type {string[]} */
  let changes = [];

  /** @param {Api.Plan} plan */
  const start = (plan) =>
    asks({
      title: `Start the ${word('RolloutKind', plan.kind).toLowerCase()}: ${plan.cluster}`,
      text: [
        firstHopOnly(plan) || versions(plan.from_version, plan.to_version),
        plan.loss,
        ...plan.promises,
      ]
        .filter(Boolean)
        .join('\n'),
      button: 'Start',
      command: `drover apply ${plan.id}`,
      danger: plan.kind === 'ROLLOUT_KIND_ROLLBACK',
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
  /** @param {Partial<Api.RollBackRolloutRequest>} [change] */
  const renew = async (change) => {
    [busy, refused] = [true, ''];
    page.draw();
    try {
      if (saved) await again(saved, change);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      refused = error.message;
    }
    busy = false;
    page.draw();
  };

  return {
    title: () => (saved?.plan ? `Plan · ${saved.plan.cluster}` : 'Plan'),
    load: async () => {
      definitions ??= (await call('ClusterService/ListChecks', {})).checks;
      saved = await call('RolloutService/GetPlan', { id });
    },
    view: () => {
      if (!saved?.plan) return '';
      const { plan: made, request, rollback, start_refusal } = saved;
      const kind = word('RolloutKind', made.kind).toLowerCase();
      const blocking = withVerdict(made.checks, 'VERDICT_BLOCK');
      const warnings = withVerdict(made.checks, 'VERDICT_WARN');
      const unknown = withVerdict(made.checks, 'VERDICT_NOT_CHECKED');
      const hosts = new Set(made.members.map(({ member }) => member?.host)).size;
      const obstructed = obstacle(saved, changes.length > 0);
      return [
        h(
          'header.title',
          h('h1', h('a', { href: link('cluster', made.cluster) }, made.cluster)),
          h(
            'p.state',
            obstructed ||
              badge(warnings.length + unknown.length ? 'WARN' : 'PASS', 'can be started'),
          ),
          h(
            'p.what',
            `${kind} ${versions(made.from_version, made.to_version)} · ${word('Strategy', made.strategy).toLowerCase()} · ${count(made.members.length, 'node')} on ${count(hosts, 'host')} · planned by ${person(made.created_by)} `,
            ago(made.created_at),
          ),
        ),
        start_refusal && h('p.reason', capitalized(start_refusal)),
        made.final_version && h('p.reason', firstHopOnly(made)),
        made.ends && h('p.reason', `Starting it ends the paused rollout ${made.ends}.`),
        made.undoes &&
          h(
            'p.reason',
            made.reverts
              ? `Reverts rollback ${made.reverts}: ${made.loss}`
              : `Rolls back rollout ${made.undoes} ${ROLLBACK_METHODS[made.tier] ?? ''}: ${made.loss}`,
          ),
        changes.length > 0 &&
          section(
            'Changes since the plan was created',
            h(
              'ul.points',
              changes.map((change) => h('li', change)),
            ),
          ),
        section('Checks', checkList(made.checks)),
        h(
          'div.actions',
          !obstructed &&
            made.final_version &&
            request &&
            may('CampaignService/StartCampaign') &&
            h(
              'button.first',
              { key: 'all', onclick: startAllHops(made, request) },
              `Start all ${made.hops.length} hops`,
            ),
          !obstructed &&
            may('RolloutService/StartRollout') &&
            h(
              'button',
              {
                key: 'start',
                class:
                  made.kind === 'ROLLOUT_KIND_ROLLBACK' ? 'danger' : !made.final_version && 'first',
                onclick: start(made),
              },
              made.final_version ? `Start hop 1 of ${made.hops.length} only` : `Start the ${kind}`,
            ),
          (rollback
            ? may('RolloutService/RollBackRollout')
            : request && may('RolloutService/CreatePlan')) &&
            h(
              'button',
              { key: 'again', disabled: busy, onclick: () => renew() },
              busy ? 'Checking…' : 'Check again',
            ),
          rollback &&
            made.keeps_writes &&
            !rollback.accept_loss &&
            may('RolloutService/RollBackRollout') &&
            h(
              'button',
              { key: 'accept', disabled: busy, onclick: () => renew({ accept_loss: true }) },
              'Plan it with the writes that can be kept',
            ),
          rollback &&
            (made.keeps_writes || blocking.some(({ id }) => id === 'B12')) &&
            may('RolloutService/RollBackRollout') &&
            h(
              'button',
              { key: 'discard', disabled: busy, onclick: () => renew({ discard_writes: true }) },
              'Plan it without the writes',
            ),
        ),
        refused && h('p.refused', { role: 'alert' }, badge('FAILED', refused)),
        made.hops.length > 1 &&
          section(
            'Upgrade path',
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
            'estimate',
            made.expected && [
              clock(span(made.expected)),
              made.expected_from && ` (${made.expected_from})`,
            ],
          ],
          [
            'watch',
            made.min_healthy_time &&
              `the first data node must stay healthy for ${brief(span(made.min_healthy_time))}`,
          ],
          ['warning', made.no_return?.join('; ')],
          ['snapshot', snapshotWords(made)],
          ['to copy', made.snapshot_cost && costWords(made.snapshot_cost)],
          ['images', made.prefetch_images.join(', ')],
          [
            'companions',
            made.companions
              .map(({ member, to_image }) => `${memberName(member)} to ${to_image}`)
              .join(', '),
          ],
          ['guarantees', made.promises.join(' · ')],
        ]),
        made.ways_back.length > 0 &&
          section(
            'Rollback options',
            h(
              'ul.points',
              made.ways_back.map((way) => h('li', way)),
            ),
          ),
        blocking.length > 0 &&
          blocking.every(({ id }) => definitions?.some((one) => one.id === id && one.waivable)) &&
          command(
            `${blocking.map((check) => `--waive ${check.id}`).join(' ')} --reason TEXT`,
            'An admin can waive these checks by planning on the command line with these extra options. The plan records the name and reason.',
          ),
      ];
    },
  };
}
