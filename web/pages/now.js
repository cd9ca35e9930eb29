// The first screen: what needs a person, what runs, what is away.
import { attentionList, byCause, clusterCounts, loadAttention } from './attention.js';
import { campaignCard } from './campaign.js';
import { h } from './dom.js';
import { hostCounts, observedHosts } from './hosts.js';
import { limited, paged } from './lists.js';
import { call, now, page } from './page.js';
import { ago, command, link, section } from './parts.js';
import { availability, failureText, progress, reasonOf, stateOf, waits } from './rollout.js';
import { badge, signOf } from './signs.js';
import { at, brief, count, memberName, purpose, roughly, waitReason } from './words.js';

const RECENT = 5; // rollouts

/** @param {Api.Rollout} rollout */
export function summary(rollout) {
  const failed = [...rollout.members, ...rollout.companions].find((member) => member.failure);
  if (failed?.failure)
    return `${availability(rollout)} ${memberName(failed.member)} ${failureText(failed.failure)}`.trim();
  if (rollout.problems.length) return rollout.problems.map(({ text }) => text).join('\n');
  const denied = rollout.holds.find((hold) => hold.denied_by);
  if (denied) return `approval denied by ${denied.denied_by}`;
  if (rollout.holds.some((hold) => hold.cause === 'PAUSE_CAUSE_RULE'))
    return `Needs approval. ${reasonOf(rollout)}`;
  const [first, ...more] = waits(rollout);
  if (rollout.reason || !first) return rollout.reason || rollout.outcome[0] || '';
  const since = now() - at(first.wait.since);
  const limit = first.wait.until ? ` of ${brief(at(first.wait.until) - at(first.wait.since))}` : '';
  const others = more.length ? `, and ${count(more.length, 'more wait')}` : '';
  return `${waitReason(first.wait)} · ${roughly(since)}${limit}${others}`;
}

/** @param {Api.Rollout} rollout @param {number} seen @param {Api.AttentionItem[]} items above it; they are not repeated */
export const rolloutCard = (rollout, seen, items) =>
  h(
    'li',
    { key: rollout.id, class: signOf(stateOf(rollout)).tone },
    h('p.state', badge(stateOf(rollout))),
    h(
      'p.head',
      h('a', { href: link('rollout', rollout.id) }, rollout.cluster),
      h('span', purpose(rollout)),
    ),
    h(
      'p',
      items.some((item) => item.rollout_id === rollout.id)
        ? availability(rollout)
        : summary(rollout),
    ),
    h(
      'p.dim',
      progress(rollout, seen),
      rollout.ended_at && [' · finished ', ago(rollout.ended_at)],
    ),
  );

/** @param {Api.GetAttentionResponse | undefined} attention */
function headline(attention) {
  if (!attention || page.lost) return 'Fleet status unknown';
  const total = byCause(attention.items).length;
  return `${['Nothing needs', '1 item needs'][total] ?? `${total} items need`} attention`;
}

/** @template {{ended_at?: string}} T @param {T[]} items @returns {[T[], T[]]} */
const openAndFinished = (items) => [
  items.filter((one) => !one.ended_at),
  items.filter((one) => one.ended_at),
];

/** @returns {import('./page.js').Screen} */
export function nowScreen() {
  const rollouts = paged(
    'rollouts',
    (page_token) => call('RolloutService/ListRollouts', { page_size: RECENT, page_token }),
    (response) => response.rollouts,
  );
  const campaigns = paged(
    'campaigns',
    (page_token) => call('CampaignService/ListCampaigns', { page_size: 2, page_token }),
    (response) => response.campaigns,
  );
  const [problemList, openList] = [limited(20, 'items'), limited(12, 'open rollouts')];
  /** @type {Api.GetAttentionResponse | undefined} */
  let attention;
  const hostList = observedHosts();
  let seen = 0;
  /** @param {Api.Campaign[]} some */
  const campaignCards = (some) =>
    h(
      'ul.cards',
      some.map((one) => campaignCard(one, attention?.items ?? [])),
    );
  /** @param {Api.Rollout[]} some */
  const cards = (some) =>
    h(
      'ul.cards',
      some.map((one) => rolloutCard(one, seen, attention?.items ?? [])),
    );
  return {
    title: () => (attention?.total ? `(${byCause(attention.items).length}) Overview` : 'Overview'),
    load: async () => {
      [attention] = await Promise.all([loadAttention(), rollouts.load(), campaigns.load()]);
      hostList.refresh(String(attention.total));
      seen = now();
    },
    view: () => {
      const hosts = hostList.value;
      if (!seen || !hosts) return hostList.note();
      if (!hosts.length && !rollouts.items.length && !attention?.total) return nothing();
      const [open, finished] = openAndFinished(rollouts.items);
      const [openCampaigns, finishedCampaigns] = openAndFinished(campaigns.items);
      return [
        h(
          'header.title',
          h('h1', headline(attention)),
          h('p.what', h('a', { href: link('hosts') }, hostCounts(hosts))),
          hostList.note(),
        ),
        attention &&
          attention.items.length > 0 &&
          h(
            'section',
            problemList(byCause(attention.items), (some) => attentionList(some, rollouts.items)),
          ),
        openCampaigns.length > 0 && section('Open campaigns', campaignCards(openCampaigns)),
        open.length > 0 && section('Open rollouts', openList(open, cards)),
        attention && clusterCounts(attention),
        finishedCampaigns.length > 0 &&
          section('Recent campaigns', campaignCards(finishedCampaigns)),
        finished.length > 0 && section('Recent rollouts', cards(finished)),
        (rollouts.cut || campaigns.cut) &&
          h('p', h('a', { href: link('rollouts') }, 'Older rollouts and campaigns')),
      ];
    },
  };
}

const nothing = () => [
  h('header.title', h('h1', 'No hosts are enrolled')),
  command(
    'drover token create',
    'Run this on the controller’s machine, then run the printed command on the host:',
  ),
];
