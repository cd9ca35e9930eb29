// A campaign as a grid: a row per wave and a cell per cluster.
import { h } from './dom.js';
import { link } from './parts.js';
import { badge, icon, signOf } from './signs.js';
import { brief, span, word } from './words.js';

/** @type {Record<string, string>} */
const LABELS = {
  ASKING: 'awaiting approval',
  BUSY: 'delayed',
  LEFT: 'skipped',
  WAITING: 'not started',
  DENIED: 'approval denied',
};

/** @param {string} standing */
export const standingLabel = (standing) => LABELS[standing] ?? standing.toLowerCase();

/** @param {Api.CampaignCluster} cluster */
export function standingOf({ standing, denied_by, paused, held_back }) {
  if (held_back) return 'HELD BACK';
  if (standing === 'CLUSTER_STANDING_ASKING' && denied_by) return 'DENIED';
  return standing === 'CLUSTER_STANDING_ROLLING' && paused
    ? 'PAUSED'
    : word('ClusterStanding', standing);
}

/** Its rollout while that is open. Otherwise its ID may be that of a plan only. @param {Api.CampaignCluster} cluster @param {Api.Campaign} [campaign] */
export const detailsOf = ({ name, rollout_id, batches }, campaign) =>
  rollout_id && batches
    ? link('rollout', rollout_id)
    : link(campaign?.host_action ? 'host' : 'cluster', name);

/** @param {Api.CampaignWave} wave */
function soakOf(wave) {
  const [wanted, observed] = [brief(span(wave.soak)), brief(span(wave.soaked))];
  switch (wave.soak_state) {
    case 'SOAK_STATE_PASSED':
      return badge('PASS', `${wanted} soak passed`);
    case 'SOAK_STATE_RUNNING':
      return badge('SOAKING', `soaking: ${observed} of ${wanted}`);
    case 'SOAK_STATE_SKIPPED':
      return badge('WARN', 'soak skipped');
    case 'SOAK_STATE_INCOMPLETE':
      return badge('FAILED', `soak did not pass: ${observed} of ${wanted}`);
    default:
      return span(wave.soak) > 0 && h('span', `${wanted} soak planned`);
  }
}

/** The table below the grid has the same links for keyboard users. @param {Api.CampaignCluster} cluster @param {Api.Campaign} campaign */
function cell(cluster, campaign) {
  const { shape, tone } = signOf(standingOf(cluster));
  const title = `${cluster.name}: ${standingLabel(standingOf(cluster))}`;
  return h(
    'a',
    {
      key: cluster.name,
      class: tone,
      href: detailsOf(cluster, campaign),
      title,
      'aria-label': title,
      tabindex: -1,
    },
    icon(shape),
  );
}

/** @param {Api.Campaign} campaign @param {Api.CampaignCluster[]} clusters */
export const waveGrid = (campaign, clusters) =>
  h(
    'ol.waves',
    campaign.waves.map((wave, i) => {
      const own = clusters.filter((cluster) => cluster.wave === i + 1);
      const done = own.filter((cluster) => standingOf(cluster) === 'DONE').length;
      const current = i + 1 === campaign.wave && !campaign.ended_at;
      const canaries = campaign.canaries.filter((name) =>
        own.some((cluster) => cluster.name === name),
      );
      return h(
        'li',
        { 'aria-current': current && 'step' },
        h(
          'p',
          h(
            'span',
            h('b', `Wave ${i + 1}`),
            ` ${done} of ${own.length} done`,
            current && ' · current',
          ),
          current && campaign.wave_awaits_approval && badge('ASKING', standingLabel('ASKING')),
          i + 1 > campaign.wave &&
            wave.ask &&
            !campaign.ended_at &&
            h('span', 'needs approval to start'),
          soakOf(wave),
        ),
        h(
          'div.cells',
          own.map((cluster) => cell(cluster, campaign)),
          canaries.length > 0 && h('span', `First to test the change: ${canaries.join(', ')}`),
        ),
      );
    }),
  );
