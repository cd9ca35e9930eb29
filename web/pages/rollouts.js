// All rollouts and campaigns, newest first.
import { campaignCard } from './campaign.js';
import { h } from './dom.js';
import { paged } from './lists.js';
import { summary } from './now.js';
import { call, now } from './page.js';
import { command, filterLine, fits, link, section, table, withFilter } from './parts.js';
import { stateOf } from './rollout.js';
import { badge } from './signs.js';
import { at, clock, moment, person, purpose } from './words.js';

/** @type {Record<string, Partial<Api.ListRolloutsRequest>>} */
const STATES = {
  open: { open_only: true },
  paused: { states: ['ROLLOUT_STATE_PAUSED'] },
  failed: { states: ['ROLLOUT_STATE_FAILED'] },
  aborted: { states: ['ROLLOUT_STATE_ABORTED'] },
  'rolled back': { states: ['ROLLOUT_STATE_ROLLED_BACK'] },
  succeeded: { states: ['ROLLOUT_STATE_SUCCEEDED'] },
};

/** @param {string} noun @param {string[]} values @param {string} chosen @param {(value: string) => string} href */
const choice = (noun, values, chosen, href) =>
  h(
    'select',
    {
      'aria-label': noun,
      onchange: (/** @type {{target: HTMLSelectElement}} */ event) =>
        location.assign(withFilter(href(event.target.value))),
    },
    [...new Set(['', ...values, chosen])].map((value) =>
      h('option', { value, selected: value === chosen }, value || `Any ${noun}`),
    ),
  );

/** @template {{ended_at?: string}} T @param {T[]} items */
const openFirst = (items) => items.toSorted((a, b) => Number(!b.ended_at) - Number(!a.ended_at));

/** @param {Api.Rollout} one */
const row = (one) => ({
  key: one.id,
  href: link('rollout', one.id),
  cells: [
    one.cluster,
    badge(stateOf(one)),
    purpose(one),
    moment(one.started_at, now()),
    one.started_at && clock((at(one.ended_at) || now()) - at(one.started_at)),
    person(one.started_by),
  ],
  note: stateOf(one) !== 'SUCCEEDED' && summary(one),
});

/** The controller applies `state` and `cluster` to the whole history. @returns {import('./page.js').Screen} */
export function rolloutsScreen(state = '', cluster = '') {
  const narrowed = Boolean(state || cluster);
  const rollouts = paged(
    'rollouts',
    (page_token) => call('RolloutService/ListRollouts', { ...STATES[state], cluster, page_token }),
    (response) => response.rollouts,
  );
  const campaigns = paged(
    'campaigns',
    (page_token) =>
      call('CampaignService/ListCampaigns', { page_size: page_token ? 50 : 5, page_token }),
    (response) => response.campaigns,
  );
  /** @type {string[] | undefined} */
  let names;
  return {
    title: () => 'Rollouts',
    load: async () => {
      await Promise.all([rollouts.load(), narrowed || campaigns.load()]);
      names ??= (await call('ClusterService/ListClusters', { files_only: true })).clusters.map(
        (one) => one.name,
      );
    },
    view: () => {
      if (!names) return '';
      const found = openFirst(rollouts.items).filter((one) =>
        fits(one.id, one.cluster, one.to_version, stateOf(one), one.started_by, one.reason),
      );
      return [
        h('header.title', h('h1', 'Rollouts')),
        campaigns.items.length > 0 &&
          section(
            'Campaigns',
            h(
              'ul.cards',
              openFirst(campaigns.items).map((one) => campaignCard(one, [])),
            ),
            campaigns.footer(),
          ),
        rollouts.items.length || narrowed
          ? section(
              'Cluster rollouts',
              h(
                'div.filters',
                filterLine('Filter by ID, cluster, version or user'),
                choice('state', Object.keys(STATES), state, (value) =>
                  link('rollouts', value, cluster),
                ),
                choice('cluster', names, cluster, (value) => link('rollouts', state, value)),
              ),
              found.length
                ? table(
                    ['CLUSTER', 'STATE', 'CHANGE', 'STARTED', 'DURATION', 'USER'],
                    found.map(row),
                  )
                : h('p.more', 'No matching rollouts.'),
              rollouts.footer(),
            )
          : command(
              'drover plan NAME --to VERSION',
              'No rollouts yet. Create a plan from a cluster’s page, or run:',
            ),
      ];
    },
  };
}
