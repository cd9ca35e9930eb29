// One rollout, live: what is broken, what it waits for, what can be done now, what the way back costs; then its members.
import { buttons, commands, nextSteps, recommendsRollback, stepButtons, stepLabel } from './ask.js';
import { checkList } from './checks.js';
import { h } from './dom.js';
import { eventList } from './events.js';
import { logLink } from './log.js';
import { members } from './members.js';
import { observed } from './observed.js';
import { call, may, now, page } from './page.js';
import { ago, facts, folded, link, section, verdictLine, waiting } from './parts.js';
import { badge, signOf, stands } from './signs.js';
import {
  at,
  bytes,
  capitalized,
  clock,
  count,
  memberName,
  person,
  purpose,
  span,
  took,
  withPersons,
  word,
} from './words.js';

const MOST_EVENTS = 300;
const SHOWN = 12; // events
const MOST_WAITS = 4;
const TRIAL_CHECK = 'T1';

/** @param {Api.Rollout} rollout */
export const stateOf = ({ state, problems }) =>
  state === 'ROLLOUT_STATE_SUCCEEDED' && problems.length > 0
    ? 'SUCCEEDED WITH PROBLEMS'
    : word('RolloutState', state);

/** "batch 2 of 3 · 00:19 · about 00:21 left". @param {Api.Rollout} rollout @param {number} seen when it was received */
export function progress(rollout, seen) {
  const words = [];
  if (rollout.batches && rollout.batch) words.push(`batch ${rollout.batch} of ${rollout.batches}`);
  if (rollout.started_at)
    words.push(clock((at(rollout.ended_at) || now()) - at(rollout.started_at)));
  const left = span(rollout.expected_left) - (now() - seen);
  if (!rollout.ended_at && !stands(stateOf(rollout)) && left > 0)
    words.push(`about ${clock(left)} left`);
  return words.join(' · ');
}

/** Members that wait for the same thing since the same moment share one. @param {Api.Rollout} rollout */
export function waits(rollout) {
  /** @type {Map<string, {wait: Api.Wait, who: string[]}>} */
  const found = new Map();
  if (rollout.ended_at) return [];
  if (rollout.wait?.reason) found.set('', { wait: rollout.wait, who: [] });
  for (const { member, wait } of [...rollout.members, ...rollout.companions]) {
    if (!wait?.reason) continue;
    const key = JSON.stringify(wait);
    const same = found.get(key) ?? { wait, who: [] };
    same.who.push(memberName(member));
    found.set(key, same);
  }
  return [...found.values()];
}

/** @type {Record<string, string>} */
const STEPS = {
  PENDING: 'waiting for its turn',
  FREEZE: 'preparing to stop',
  FLUSH: 'flushing',
  STOP: 'stopping',
  LEFT: 'leaving the cluster',
  COPY: 'copying its volume',
  SET_IMAGE: 'changing its image',
  UP: 'starting',
  JOINED: 'joining the cluster',
  THAW: 're-enabling replica allocation',
  RECOVERED: 'recovering',
};

/** @param {Api.MemberFailure} failure */
export function failureText({ step, reason, root_cause }) {
  const during = STEPS[word('MemberState', step)];
  return `failed${during ? ` while ${during}` : ''}: ${reason}${root_cause ? `: ${root_cause}` : ''}`;
}

/** The controller's reason, except for pause_after, where it says how far the rollout is. @param {Api.Rollout} rollout */
export function reasonOf({ reason, holds, batch, members }) {
  if (!holds.some((hold) => hold.cause === 'PAUSE_CAUSE_RULE')) return withPersons(reason);
  const done = members.filter((member) => member.state === 'MEMBER_STATE_DONE').length;
  const reached = batch
    ? `${done} of ${count(members.length, 'node')} done. Check the cluster before you approve.`
    : 'No node has been stopped yet.';
  return holds
    .map((hold) => (hold.cause === 'PAUSE_CAUSE_RULE' ? reached : hold.reason))
    .join('\n')
    .trim();
}

/** The rollout continues when all of its holds are released. @param {Api.Hold} hold */
function holdText({ cause, campaign, by, denied_by }) {
  if (cause === 'PAUSE_CAUSE_CAMPAIGN') {
    const owner = h('a', { href: link('campaign', campaign) }, `campaign ${campaign}`);
    return badge('PAUSED', ['Paused by ', owner, '. Resume the campaign to continue.']);
  }
  if (cause === 'PAUSE_CAUSE_OPERATOR')
    return badge('PAUSED', `Paused by ${person(by) || 'an operator'}.`);
  if (cause === 'PAUSE_CAUSE_FAILURE') return badge('PAUSED', 'Paused by a failure.');
  const gate =
    cause === 'PAUSE_CAUSE_RULE' ? 'that the cluster file requires' : 'for the point of no return';
  return denied_by
    ? badge('DENIED', `${denied_by} denied the approval ${gate}.`)
    : badge('ASKING', `Awaiting the approval ${gate}.`);
}

/** @param {Api.MemberProgress} one @param {Api.MemberProgress} other */
const failedAlike = (one, other) =>
  one === other ||
  Boolean(one.failure?.root_cause && one.failure.root_cause === other.failure?.root_cause);

/** Nodes with the same root cause share the first one's article.
 * @param {Api.MemberProgress} node @param {Api.MemberProgress[]} failed @param {Api.Rollout} rollout */
function failure(node, failed, { returned_to_service: returned, to_version }) {
  const { member, failure, unclean_stop } = node;
  const alike = failed.filter((other) => failedAlike(node, other));
  if (!failure || alike[0] !== node) return '';
  const place = [member?.host, member?.project, member?.service].join('/');
  return h(
    'article',
    { key: place },
    h(
      'p.head',
      badge('FAILED', [
        h('b', alike.map((one) => memberName(one.member)).join(', ')),
        `${returned ? ` on ${to_version}` : ''} ${failureText(failure)}`,
      ]),
    ),
    failure.evidence && h('p.dim', `Evidence: ${failure.evidence}`),
    unclean_stop && h('p', badge('WARN', 'The node did not stop cleanly.')),
    failure.log_lines.length > 0 &&
      h(
        'details',
        // On a phone they would push away what can be done.
        { open: !failure.root_cause && matchMedia('(min-width: 40rem)').matches },
        h('summary', `Last log lines (${place})`),
        h('pre', failure.log_lines.join('\n')),
        // After a return, the service's log is that of the previous container.
        !returned && logLink(member, 'Show more of the log'),
      ),
  );
}

/** @param {Api.Rollout} rollout */
const trialFailed = ({ checks }) =>
  checks.some(({ id, verdict }) => id === TRIAL_CHECK && verdict === 'VERDICT_BLOCK');

/** Whether search is up after a failed trial, a return to service or problems; otherwise empty. @param {Api.Rollout} rollout */
export function availability(rollout) {
  const {
    returned_to_service: returned,
    cluster_health: health,
    from_version,
    to_version,
  } = rollout;
  if (trialFailed(rollout))
    return `Search was not interrupted: the trial start of ${to_version} failed before any node was stopped.`;
  const completed = ['ROLLOUT_STATE_SUCCEEDED', 'ROLLOUT_STATE_ROLLED_BACK'].includes(
    rollout.state,
  );
  if (!returned && !(completed && rollout.problems.length)) return '';
  if (!rollout.ended_at && !stands(stateOf(rollout)))
    return rollout.kind === 'ROLLOUT_KIND_RESTART'
      ? 'A node failed. Drover is returning to its previous container.'
      : `${to_version} did not start. Drover is returning to ${from_version}.`;
  const when = `when the rollout ${rollout.ended_at ? 'finished' : 'paused'}`;
  // Until a node has rejoined, the health can be the one from before the stop.
  if (!health || !rollout.members.some((member) => member.version))
    return `Search may be down: the cluster did not answer ${when}.`;
  const mixed =
    from_version !== to_version && rollout.members.some(({ version }) => version === to_version);
  const afterReturn = mixed ? `on ${from_version} and ${to_version}` : `again on ${from_version}`;
  const version = returned ? afterReturn : `on ${to_version}`;
  return health === 'red'
    ? `Some data was unavailable ${when}: the cluster was red.`
    : `Search was up ${version} ${when}.`;
}

/** The part of the reason that follows the failures, which are shown by themselves. @param {Api.Rollout} rollout @param {Api.MemberProgress[]} failed */
const afterFailures = (rollout, failed) =>
  failed
    .flatMap(({ failure }) => [failure?.reason ?? '', failure?.root_cause ?? ''])
    .reduce((rest, part) => (part ? (rest.split(part).at(-1) ?? '') : rest), rollout.reason)
    .replace(/^[.;] /, '');

/** @param {Api.StackProblem} problem */
const stackProblem = ({ text, service }) =>
  h(
    'p',
    badge('WARN', capitalized(text)),
    service && may('FleetService/TailLog') && [' · ', logLink(service, 'Show its log')],
  );

/** The controller's next steps, and then its other actions. @param {Api.Rollout} rollout */
function advice(rollout) {
  const { id, cluster, actions, next_steps: steps } = rollout;
  const others = actions.filter(({ purpose }) => !steps.some((step) => step.purpose === purpose));
  if (rollout.undone_by)
    return h(
      'p.reason',
      h('a', { href: link('rollout', rollout.undone_by) }, capitalized(rollout.rollback)),
    );
  // After the end, the text is outdated, and the actions say what holds now.
  const back =
    rollout.rollback &&
    !rollout.ended_at &&
    !(rollout.returned_to_service && rollout.strategy === 'STRATEGY_FULL') &&
    h('p.back', 'A rollback now: ', rollout.rollback);
  if (stateOf(rollout) === 'PAUSED' && steps.length > 0 && may('RolloutService/ResumeRollout')) {
    const labeled = steps.every(stepLabel);
    const rest = buttons(id, cluster, labeled ? others : actions, false);
    return [
      labeled ? stepButtons(rollout) : nextSteps(steps),
      others.length > 0 && folded('Other options', rest, back, commands(others)),
    ];
  }
  // Only the newest rollout of a cluster has next steps.
  const recommended = steps.length === 0 && recommendsRollback(actions) ? 1 : 0;
  return [
    nextSteps(steps),
    commands(others.slice(0, recommended)),
    buttons(id, cluster, actions, stands(stateOf(rollout))),
    back,
    commands(others.slice(recommended)),
  ];
}

/** What is wrong, or waited for, and what can be done. @param {Api.Rollout} rollout @param {Api.Cluster | undefined} cluster as it is now */
function standing(rollout, cluster) {
  const failed = [...rollout.members, ...rollout.companions].filter((member) => member.failure);
  const said = failed.some((member) => rollout.reason.includes(member.failure?.reason ?? ''));
  const headline = (!cluster?.verdict || trialFailed(rollout)) && availability(rollout);
  const rest = said && afterFailures(rollout, failed);
  // The wait of a paused rollout only repeats its reason and holds.
  const pause = stands(stateOf(rollout)) && rollout.holds.length > 0 && rollout.wait;
  const waited = waits(rollout).filter(({ wait }) => wait !== pause);
  const blocked = rollout.checks.filter(
    (check) => check.verdict === 'VERDICT_BLOCK' || check.verdict === 'VERDICT_WAIVED',
  );
  return h(
    'section',
    { class: `standing ${signOf(stateOf(rollout)).tone}`, 'aria-label': 'Status' },
    verdictLine(cluster),
    headline && h('p.reason', headline),
    rollout.reason && !said && !trialFailed(rollout) && h('p.reason', reasonOf(rollout)),
    failed.map((member) => failure(member, failed, rollout)),
    rest && h('p', rest),
    rollout.problems.map(stackProblem),
    rollout.holds.length > 0 &&
      h(
        'ul.holds',
        rollout.holds.map((hold) => h('li', holdText(hold))),
        pause && h('li.dim', 'Paused ', ago(pause.since)),
      ),
    blocked.length > 0 && checkList(blocked),
    trialFailed(rollout) &&
      h(
        'p',
        'To try again, ',
        h('a', { href: link('plan', rollout.id) }, 'open the plan'),
        ' and choose Check again.',
      ),
    rollout.changes.length > 0 &&
      h(
        'ul.points',
        rollout.changes.map((change) => h('li', change)),
      ),
    waited.slice(0, MOST_WAITS).map(({ wait, who }) => waiting(wait, who.join(', '))),
    waited.length > MOST_WAITS &&
      h('p.dim', `… and ${count(waited.length - MOST_WAITS, 'more wait')}`),
    rollout.outcome.length > 0 &&
      h(
        'ul',
        rollout.outcome.map((line) => h('li', line)),
      ),
    advice(rollout),
  );
}

/** @param {Api.SnapshotStatus | undefined} snapshot */
function snapshotWords(snapshot) {
  if (!snapshot?.name) return '';
  const ms = (at(snapshot.ended_at) || now()) - at(snapshot.started_at);
  const { shards_done: done, shards_total: total } = snapshot;
  const runs = snapshot.state === 'IN_PROGRESS';
  return [
    `${snapshot.name} `,
    snapshot.state ? badge(snapshot.state) : 'not started',
    snapshot.started_at && ` ${took(ms)}`,
    total > 0 && ` · ${done === total ? '' : `${done} of `}${count(total, 'shard')}`,
    runs &&
      Number(snapshot.bytes_total) > 0 &&
      ` · ${bytes(snapshot.bytes_done)} of ${bytes(snapshot.bytes_total)}`,
    ` · repository ${snapshot.repository}`,
  ];
}

/** @param {string} id @returns {import('./page.js').Screen} */
export function rolloutScreen(id) {
  /** @type {Api.Rollout | undefined} */
  let rollout;
  /** @type {Api.Event[]} */
  let events = [];
  let seen = 0;
  const observeCluster = () =>
    observed(() => call('ClusterService/GetCluster', { name: rollout?.cluster }), 10);
  /** Only while the rollout is paused or failed. @type {ReturnType<typeof observeCluster> | undefined} */
  let present;
  return {
    // The tab's title is the state: "‖ search-prod 2/3".
    title: () =>
      rollout
        ? `${signOf(stateOf(rollout)).text} ${rollout.cluster} ${rollout.batch}/${rollout.batches}`
        : id,
    load: async () => {
      const before = rollout?.sequence;
      rollout = (await call('RolloutService/GetRollout', { id })).rollout;
      seen = now();
      if (!rollout) return;
      const hasStopped = ['PAUSED', 'FAILED'].includes(stateOf(rollout));
      present = hasStopped ? (present ?? observeCluster()) : undefined;
      present?.refresh(rollout.sequence);
      if (rollout.sequence === before && events.length > 0) return;
      page.draw();
      const since_sequence = String(Math.max(0, Number(rollout.sequence) - MOST_EVENTS));
      const request = { rollout_id: rollout.id, since_sequence, page_size: 1000 };
      events = (await call('EventService/ListEvents', request)).events;
    },
    view: () => {
      if (!rollout) return '';
      const { cluster, started_by, campaign } = rollout;
      return [
        h(
          'header.title',
          h('h1', h('a', { href: link('cluster', cluster) }, cluster)),
          h('p.state', { role: 'status' }, badge(stateOf(rollout))),
          h(
            'p.what',
            [
              purpose(rollout),
              progress(rollout, seen),
              started_by && `started by ${person(started_by)}`,
            ]
              .filter(Boolean)
              .join(' · '),
          ),
          present?.value?.cluster?.verdict && present.note(),
        ),
        standing(rollout, present?.value?.cluster),
        members(rollout),
        facts([
          ['snapshot', snapshotWords(rollout.snapshot)],
          ['backup', !rollout.snapshot?.name && rollout.backup],
          ['cluster', rollout.cluster_health && badge(rollout.cluster_health)],
          ['settings', rollout.changed_settings && badge('WARN', rollout.changed_settings)],
          [
            'pending undo',
            rollout.pending_undo?.length > 0 &&
              rollout.pending_undo.map(({ text, output }) => [
                h('p', badge('WARN', text)),
                output.length > 0 && h('pre', output.join('\n')),
              ]),
          ],
          ['strategy', word('Strategy', rollout.strategy).toLowerCase()],
          ['rollout', rollout.id],
          ['campaign', campaign && h('a', { href: link('campaign', campaign) }, campaign)],
          [
            'rolls back',
            rollout.undoes && h('a', { href: link('rollout', rollout.undoes) }, rollout.undoes),
          ],
        ]),
        events.length > 0 &&
          section('Recent events', eventList(events.slice(-SHOWN).reverse(), false)),
        h('p', h('a', { href: link('events', rollout.id) }, 'All events')),
      ];
    },
  };
}
