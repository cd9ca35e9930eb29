// Renders the controller's list of what needs attention. The browser never adds to it or hides part of it.
import { approveButton, ask, nextSteps } from './ask.js';
import { h } from './dom.js';
import { byName } from './lists.js';
import { call, may, page, Refusal } from './page.js';
import { ago, folded, link } from './parts.js';
import { reasonOf } from './rollout.js';
import { badge, signOf } from './signs.js';
import { count, waitReason, word } from './words.js';

const MOST_NAMES = 8;
// The summary links to the screen that shows the same.
const SHOW_COMMAND = /^drover (rollout|cluster|host) show /;
const HEALTH = ['red', 'unreachable', 'unknown', 'yellow', 'green'];

/** All pages of the list; undefined if the controller is too old to have one. */
export async function loadAttention() {
  try {
    const all = await call('AttentionService/GetAttention', {});
    for (let page_token = all.next_page_token; page_token; ) {
      const next = await call('AttentionService/GetAttention', { page_token });
      all.items.push(...next.items);
      page_token = next.next_page_token;
    }
    return all;
  } catch (error) {
    if (error instanceof Refusal && error.code === 'UNIMPLEMENTED') return undefined;
    throw error;
  }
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
  ask({
    title: `Dismiss ${subject}`,
    text: `Removes “${summary}” from this list for all users and resolves its alerts. No cluster is changed.`,
    button: 'Dismiss',
    command: `drover dismiss ${subject}`,
    act: async () => {
      await call('AttentionService/DismissAttention', { subject });
      page.reload();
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

/** @param {Api.AttentionItem[]} items @param {Api.Rollout[]} rollouts those that the screen has loaded */
export const attentionList = (items, rollouts) =>
  h(
    'ul.cards.attention',
    items.map((item) =>
      h(
        'li',
        { key: item.subject, class: signOf(severityOf(item)).tone },
        h('p.state', badge(severityOf(item))),
        h(
          'div',
          h('b', summaryLink(item)),
          item.reason &&
            itemReason(item, rollouts)
              .split('\n')
              .map((line) => h('p', line)),
          item.clusters.some((name) => !item.summary.includes(name)) && clusterLinks(item.clusters),
          item.next_steps.length > 0
            ? nextSteps(item.next_steps)
            : item.command && !SHOW_COMMAND.test(item.command) && h('code.dim', item.command),
        ),
        h(
          'p.aside',
          item.since && ago(item.since),
          approveButton(item),
          item.dismissible &&
            may('AttentionService/DismissAttention') &&
            h('button.small', { onclick: () => dismiss(item) }, 'Dismiss'),
        ),
      ),
    ),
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
            const chosen = href === location.hash;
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
