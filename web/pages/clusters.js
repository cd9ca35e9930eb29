// The clusters that Drover knows; one of them with its members, its checks and a plan.
import {
  attentionList,
  byCause,
  clusterCounts,
  loadAttention,
  severityOf,
  summaryLink,
} from './attention.js';
import { checkList } from './checks.js';
import { h } from './dom.js';
import { byName, limited } from './lists.js';
import { logLink } from './log.js';
import { rolloutCard } from './now.js';
import { observed } from './observed.js';
import { call, may, now, page, Refusal } from './page.js';
import {
  ago,
  command,
  facts,
  filterLine,
  fits,
  link,
  section,
  table,
  verdictLine,
  verdictText,
} from './parts.js';
import { planGoal } from './plan.js';
import { badge, rank } from './signs.js';
import { memberName, roleWords, tag } from './words.js';

/** @param {Record<string, string>} labels */
const labelWords = (labels) =>
  Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .sort()
    .join(', ');

/** The groups that the controller counts clusters by. @param {Api.Cluster} cluster @returns {Record<string, string>} */
const groupsOf = ({ health, problem, version }) => ({
  health: health || (problem ? 'unreachable' : 'unknown'),
  version: /[ ,]/.test(version) ? 'mixed' : version || 'unknown',
});

/** The verdict, if that is worse than OpenSearch's color. @param {Api.Cluster} cluster */
const healthOf = (cluster) =>
  [groupsOf(cluster).health ?? '', cluster.verdict?.state ?? 'serving'].sort(
    (a, b) => rank(a) - rank(b),
  )[0] ?? '';

/** The word is always the one that the counts use. @param {Api.Cluster} cluster */
const healthBadge = (cluster) => badge(healthOf(cluster), groupsOf(cluster).health);

/** Changes with the rollouts, the items or the counts, whatever the order of their keys.
 * @param {string[]} rollouts @param {Api.AttentionItem[]} items @param {...Record<string, number>} counts */
const changesIn = (rollouts, items, ...counts) =>
  String([rollouts, items.map((item) => item.subject), counts.flatMap(Object.entries).sort()]);

/** @param {Api.Cluster} cluster */
const order = (cluster) =>
  Math.min(5 + rank(healthOf(cluster)), ...cluster.attention.map((item) => rank(severityOf(item))));

/** The cluster's own count: "3", or "2/3" if nodes are missing. @param {Api.Cluster} cluster */
function nodeCount({ nodes, members, problem }) {
  if (nodes.length === 0) return problem ? `?/${members.length}` : members.length;
  return nodes.length < members.length ? `${nodes.length}/${members.length}` : nodes.length;
}

/** @param {Api.Cluster} one */
const row = (one) => ({
  key: one.name,
  href: link('cluster', one.name),
  cells: [
    one.name,
    healthBadge(one),
    one.version,
    one.newest_patch === undefined
      ? 'unknown'
      : one.newest_patch || (one.held_back_patch ? 'held back' : 'none'),
    nodeCount(one),
    labelWords(one.labels),
    one.active_rollout && h('a', { href: link('rollout', one.active_rollout) }, one.active_rollout),
  ],
  note: (one.problem || one.attention.length > 0 || one.drift.length > 0) && [
    one.attention.map((item) => h('p', badge(severityOf(item), summaryLink(item)))),
    one.problem && h('p', one.problem),
    one.drift.map((line) => h('p', badge('WARN', line))),
  ],
});

/** `by` and `group` select clusters: "health" and "red". @returns {import('./page.js').Screen} */
export function clustersScreen(by = '', group = '') {
  const list = limited(100, 'clusters');
  /** Until the clusters have answered. @type {Api.Cluster[] | undefined} */
  let files;
  /** @type {Api.GetAttentionResponse | undefined} */
  let attention;
  const present = observed(async () => {
    const { clusters } = await call('ClusterService/ListClusters', {});
    return clusters.sort((a, b) => order(a) - order(b) || byName(a.name, b.name));
  }, 60);
  return {
    title: () => 'Clusters',
    load: async () => {
      attention = await loadAttention();
      if (!by) files ??= (await call('ClusterService/ListClusters', { files_only: true })).clusters;
      const { rollouts } = await call('RolloutService/ListRollouts', { page_size: 1 });
      const { items, clusters_by_health, clusters_by_version } = attention;
      const states = rollouts.map((one) => one.id + one.state);
      present.refresh(changesIn(states, items, clusters_by_health, clusters_by_version));
    },
    view: (clusters = present.value ?? files) => [
      h(
        'header.title',
        h('h1', by ? `Clusters with ${by} “${group}”` : 'Clusters'),
        present.note(),
      ),
      attention && clusterCounts(attention),
      clusters &&
        (clusters.length
          ? h(
              'section',
              filterLine('Filter by name, health, version or label'),
              list(
                clusters.filter(
                  (one) =>
                    (!by || groupsOf(one)[by] === group) &&
                    fits(
                      one.name,
                      groupsOf(one),
                      one.version,
                      healthOf(one),
                      one.problem,
                      one.labels,
                      one.attention.map((item) => item.summary),
                    ),
                ),
                (some) =>
                  table(
                    ['CLUSTER', 'HEALTH', 'VERSION', 'NEWER PATCH', 'NODES', 'LABELS', 'ROLLOUT'],
                    some.map(row),
                  ),
              ),
            )
          : command(
              'drover cluster discover -o cluster.yaml',
              'No clusters are registered. To generate a cluster file, run:',
            )),
    ],
  };
}

/** @param {Api.AttentionItem[]} items @param {string} said */
const withoutLine = (items, said) =>
  items.map((item) => ({
    ...item,
    reason: item.reason
      .split('\n')
      .filter((line) => line !== said)
      .join('\n'),
  }));

/** @param {Api.NodeHealth | undefined} health @param {string} problem @param {Api.AttentionItem[]} items whose causes are not repeated */
function nodeNote(health, problem, items) {
  if (!health) return problem && badge('FAILED', problem);
  const { verdict, text, root_cause } = health;
  if (verdict === 'serving') return problem && badge('WARN', problem);
  if (verdict === 'unknown' && problem) return badge(verdict, `${text}: ${problem}`);
  const said = root_cause && items.some((item) => item.reason.includes(root_cause));
  return badge(verdict, said ? text.replace(`: ${root_cause}`, '') : text);
}

/** @param {string} name @returns {import('./page.js').Screen} */
export function clusterScreen(name) {
  const present = observed(() => call('ClusterService/GetCluster', { name }), 10);
  /** Its last ones. @type {Api.Rollout[]} */
  let rollouts = [];
  let older = false;
  /** @type {Api.AttentionItem[]} */
  let problems = [];
  let seen = 0;
  /** @type {Api.CheckResult[] | undefined} */
  let checks;
  let checked = '';
  let busy = '';
  let refused = '';

  /** @param {string} what @param {() => Promise<void>} work */
  const during = async (what, work) => {
    [busy, refused, checks] = [what, '', undefined];
    page.draw();
    try {
      await work();
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      refused = error.message;
    }
    busy = '';
    page.draw();
  };
  /** @param {SubmitEvent} event */
  const asked = (event) => {
    event.preventDefault();
    const what = event.submitter?.getAttribute('value') ?? '';
    const to_version = String(
      new FormData(/** @type {HTMLFormElement} */ (event.target)).get('version'),
    ).trim();
    checked = to_version;
    during(what, async () => {
      if (what === 'check')
        checks = (await call('ClusterService/CheckCluster', { name, to_version })).checks;
      else if (what === 'restart') await planGoal({ cluster: name, kind: 'ROLLOUT_KIND_RESTART' });
      else if (to_version)
        await planGoal({
          cluster: name,
          kind: 'ROLLOUT_KIND_UPGRADE',
          to_version,
          follow_path: true,
        });
      else refused = 'Enter the target version, for example 2.19.1.';
    });
  };
  const plans = () =>
    h(
      'form.plans',
      { onsubmit: asked },
      h(
        'label',
        'Version',
        h('input', { name: 'version', type: 'text', autocomplete: 'off', placeholder: '2.19.1' }),
      ),
      [
        ['upgrade', 'Plan the upgrade', 'RolloutService/CreatePlan'],
        ['check', 'Run checks only', 'ClusterService/CheckCluster'],
        ['restart', 'Plan a restart', 'RolloutService/CreatePlan'],
      ].map(
        ([value = '', text, needed = ''], i) =>
          may(needed) &&
          h(
            'button',
            { type: 'submit', key: value, value, class: i ? '' : 'first', disabled: Boolean(busy) },
            busy === value ? 'Checking…' : text,
          ),
      ),
      h('p.dim', 'Planning is a dry run. You review the plan before you start it.'),
      h('div', { role: 'alert' }, refused && h('p.refused', badge('FAILED', refused))),
    );
  return {
    title: () => name,
    load: async () => {
      const listed = await call('RolloutService/ListRollouts', { cluster: name, page_size: 5 });
      [rollouts, older] = [listed.rollouts, Boolean(listed.next_page_token)];
      problems = (await loadAttention()).items.filter((item) => item.clusters.includes(name));
      seen = now();
      present.refresh(
        changesIn(
          rollouts.map((one) => one.sequence),
          problems,
        ),
      );
    },
    view: (cluster = present.value?.cluster) =>
      !cluster
        ? present.note()
        : [
            h(
              'header.title',
              h('h1', cluster.name),
              h('p.state', healthBadge(cluster)),
              h(
                'p.what',
                [cluster.version, labelWords(cluster.labels)].filter(Boolean).join(' · '),
              ),
              present.note(),
            ),
            verdictLine(cluster),
            problems.length > 0 &&
              attentionList(byCause(withoutLine(problems, verdictText(cluster))), rollouts),
            cluster.problem &&
              !problems.some((item) => item.reason.endsWith(cluster?.problem ?? '')) &&
              h('p', badge('FAILED', cluster.problem)),
            section(
              'Nodes',
              table(
                ['NODE', 'ROLES', 'HOST', 'SERVICE', 'VERSION', ''],
                cluster.members.map(
                  ({
                    member,
                    roles,
                    version,
                    image,
                    problem,
                    health,
                    elected_manager,
                    cordoned,
                  }) => ({
                    key: `${member?.host}/${member?.project}/${member?.service}`,
                    cells: [
                      memberName(member),
                      roleWords(roles),
                      [
                        h('a', { href: link('host', member?.host ?? '') }, member?.host),
                        cordoned && [' ', badge('cordoned')],
                      ],
                      logLink(member, `${member?.project}/${member?.service}`),
                      version || tag(image),
                      elected_manager && 'elected manager',
                    ],
                    note: nodeNote(health, problem, problems),
                  }),
                ),
              ),
            ),
            cluster.drift.map((line) => h('p', badge('WARN', line))),
            cluster.windows.length > 0 &&
              section(
                'Maintenance windows',
                cluster.windows.map((window) => h('p', window)),
              ),
            !cluster.active_rollout &&
              (may('RolloutService/CreatePlan') || may('ClusterService/CheckCluster')) &&
              section('Upgrade or restart', plans()),
            checks && section(checked ? `Checks for ${checked}` : 'Checks', checkList(checks)),
            rollouts.length > 0 &&
              section(
                'Rollouts',
                h(
                  'ul.cards',
                  rollouts.map((rollout) => rolloutCard(rollout, seen, problems)),
                ),
                older &&
                  h(
                    'p.more',
                    h('a', { href: link('rollouts', '', name) }, 'Older rollouts of this cluster'),
                  ),
              ),
            facts([
              ['endpoints', cluster.endpoints.join(', ')],
              ['repository', cluster.repository],
              ['pinned to', cluster.stay],
              ['file applied', ago(cluster.applied_at)],
            ]),
            h('p', h('a', { href: link('events', '', name) }, 'Events of this cluster')),
          ],
  };
}
