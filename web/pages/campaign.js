// A campaign: many clusters, wave after wave. What needs a person comes first.
import { buttons, commands, rowButtons } from './ask.js';
import { h } from './dom.js';
import { byName, limited } from './lists.js';
import { call, now } from './page.js';
import { ago, filterLine, fits, link, section, table } from './parts.js';
import { badge, rank, signOf, stands } from './signs.js';
import { detailsOf, standingLabel, standingOf, waveGrid } from './waves.js';
import { at, clock, count, person, roughly, span, waitReason, word } from './words.js';

/** @param {Api.Campaign} campaign */
const nameOf = (campaign) => campaign.cluster || campaign.selector || 'All clusters';

/** @param {Api.Campaign} campaign */
const taskOf = ({ kind, to_version, host_action }) =>
  host_action || `${word('RolloutKind', kind).toLowerCase()}${to_version && ` to ${to_version}`}`;

/** @param {Api.Campaign} campaign */
const totalOf = ({ counts }) => Object.values(counts).reduce((sum, n) => sum + n, 0);

/** @param {Api.Campaign} campaign */
const doneOf = ({ counts, held_back }) => (counts.done ?? 0) - (held_back ?? 0);

/** "194 of 200 clusters at 2.19.4". @param {Api.Campaign} campaign */
const resultOf = (campaign) =>
  campaign.host_action
    ? `${doneOf(campaign)} of ${count(totalOf(campaign), 'host')} done`
    : `${doneOf(campaign)} of ${count(totalOf(campaign), 'cluster')} ${campaign.to_version ? `at ${campaign.to_version}` : 'restarted'}`;

/** @param {Api.Campaign} campaign */
function stateOf(campaign) {
  const state = word('CampaignState', campaign.state);
  return state === 'DONE' && doneOf(campaign) !== totalOf(campaign) ? 'INCOMPLETE' : state;
}

/** Its counts may have changed since it stopped. @param {Api.Campaign} campaign */
const reasonOf = ({ state, reason }) =>
  state === 'CAMPAIGN_STATE_STOPPED' ? `When it stopped: ${reason}` : reason;

/** @param {Api.Campaign} campaign @param {Api.AttentionItem[]} items above it; they are not repeated */
export const campaignCard = (campaign, items) =>
  h(
    'li',
    { key: campaign.id, class: signOf(stateOf(campaign)).tone },
    h('p.state', badge(stateOf(campaign))),
    h(
      'p.head',
      h('a', { href: link('campaign', campaign.id) }, nameOf(campaign)),
      h('span', taskOf(campaign)),
    ),
    h(
      'p',
      (!items.some((item) => item.reason === campaign.reason) && reasonOf(campaign)) ||
        (campaign.ended_at
          ? ['finished ', ago(campaign.ended_at)]
          : `wave ${campaign.wave} of ${campaign.waves.length}`),
    ),
    h('p.dim', resultOf(campaign)),
  );

/** Also the legend of the grid. @param {Api.Campaign} campaign @param {string[]} standings one per cluster */
const counts = (campaign, standings) =>
  h(
    'ul.counts',
    [...new Set(standings)]
      .sort((a, b) => rank(a) - rank(b) || byName(a, b))
      .map((standing) => {
        const most = { FAILED: campaign.most_failed, UNREACHABLE: campaign.most_unreachable }[
          standing
        ];
        return h(
          'li',
          { key: standing },
          badge(standing, [
            h('b', standings.filter((one) => one === standing).length),
            ` ${standingLabel(standing)}`,
            most !== undefined && !campaign.ended_at && ` (limit ${most})`,
          ]),
        );
      }),
  );

/** @param {Api.CampaignCluster} cluster */
function noteOf({ reason, now, denied_by }) {
  const text = reason || (now && waitReason({ reason: now }));
  return text.includes(denied_by) ? text : [h('b', `Denied by ${denied_by}. `), text];
}

/** @param {string} id @returns {import('./page.js').Screen} */
export function campaignScreen(id) {
  /** @type {Api.Campaign | undefined} */
  let campaign;
  const list = limited(30, 'clusters');
  /** @param {Api.CampaignCluster[]} some */
  const rows = (some) =>
    table(
      [campaign?.host_action ? 'HOST' : 'CLUSTER', 'STATE', 'WAVE', 'FROM', 'BATCH', 'SINCE', ''],
      some.map((cluster) => ({
        key: cluster.name,
        href: detailsOf(cluster, campaign),
        cells: [
          cluster.name,
          badge(standingOf(cluster), standingLabel(standingOf(cluster))),
          cluster.wave,
          [
            cluster.from_version,
            cluster.hop_version && h('small', `hop ${cluster.hops + 1}, to ${cluster.hop_version}`),
          ],
          cluster.batches > 0 && `${cluster.batch} of ${cluster.batches}`,
          cluster.since && ago(cluster.since),
          !campaign?.ended_at && rowButtons(campaign?.id ?? id, cluster.actions),
        ],
        note: noteOf(cluster),
      })),
    );
  return {
    title: () =>
      campaign
        ? `${signOf(stateOf(campaign)).text} ${nameOf(campaign)} wave ${campaign.wave}/${campaign.waves.length}`
        : id,
    load: async () => {
      campaign = (await call('CampaignService/GetCampaign', { id })).campaign;
    },
    view: () => {
      if (!campaign) return '';
      const state = stateOf(campaign);
      const left = stands(state) ? 0 : span(campaign.expected_left);
      const all = campaign.clusters;
      const found = all
        .filter((one) => fits(one.name, standingLabel(standingOf(one)), one.reason, one.now))
        .sort(
          (a, b) =>
            rank(standingOf(a)) - rank(standingOf(b)) || a.wave - b.wave || byName(a.name, b.name),
        );
      return [
        h(
          'header.title',
          h('h1', `${nameOf(campaign)}: ${taskOf(campaign)}`),
          h('p.state', { role: 'status' }, badge(state)),
          h(
            'p.what',
            [
              `campaign ${campaign.id}`,
              resultOf(campaign),
              `wave ${campaign.wave} of ${campaign.waves.length}`,
              campaign.started_at &&
                clock((at(campaign.ended_at) || now()) - at(campaign.started_at)),
              left > 0 && `about ${roughly(left)} left`,
              campaign.started_by && `started by ${person(campaign.started_by)}`,
            ]
              .filter(Boolean)
              .join(' · '),
          ),
        ),
        h(
          'section',
          { class: `standing ${signOf(state).tone}`, 'aria-label': 'Status' },
          campaign.reason && h('p.reason', reasonOf(campaign)),
          counts(campaign, all.map(standingOf)),
          buttons(campaign.id, nameOf(campaign), campaign.actions, stands(state)),
          commands(campaign.actions),
        ),
        section('Waves', waveGrid(campaign, all)),
        section(
          campaign.host_action ? 'Hosts' : 'Clusters',
          filterLine('Filter by name, state or reason'),
          list(found, rows),
        ),
      ];
    },
  };
}
