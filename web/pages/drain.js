// The drain of a host: its state, what it holds, and how to end it.
import { asks } from './ask.js';
import { h } from './dom.js';
import { call, may, now } from './page.js';
import { ago, command, facts, link, section } from './parts.js';
import { moment } from './words.js';

/** @type {Record<string, string>} */
const STATES = {
  DRAIN_STATE_DRAINED: 'drained',
  DRAIN_STATE_STARTING: 'undraining',
  DRAIN_STATE_PAUSED: 'drain paused',
  DRAIN_STATE_OVERDUE: 'drain overdue',
};

/** @param {Api.Drain} drain */
export const drainWord = ({ state, action }) =>
  state === 'DRAIN_STATE_ACTION' ? `running ${action}` : (STATES[state] ?? 'draining');

/** @param {Api.Drain} drain */
export const drainNote = ({ clusters, by, reason, running, detail }) =>
  [
    `maintenance by ${by}${reason && ` (${reason})`} affects ${clusters.join(', ')}`,
    running.length > 0 && `started again without Drover: ${running.join(', ')}`,
    detail,
  ]
    .filter(Boolean)
    .join('; ');

/** @param {Api.Drain} drain */
export const undrainButton = ({ host, state, by }) =>
  may('FleetService/UndrainHost') &&
  !['DRAIN_STATE_ACTION', 'DRAIN_STATE_STARTING'].includes(state) &&
  h(
    'button',
    {
      onclick: asks({
        title: `Undrain ${host}`,
        text: `Drover will start the nodes on this host. Make sure that ${by} has finished working on it.`,
        button: 'Undrain',
        command: `drover host undrain ${host}`,
        act: async () => {
          await call('FleetService/UndrainHost', { host });
        },
      }),
    },
    'Undrain',
  );

/** @param {Api.Drain} drain */
export function drainSection(drain) {
  const drained = drain.state === 'DRAIN_STATE_DRAINED';
  return section(
    'Drain',
    h('p', drainNote(drain)),
    facts([
      ['since', drain.drained_at && ago(drain.drained_at)],
      ['expires', drained && moment(drain.until, now())],
      ['rollouts', drain.rollouts.map((id) => [h('a', { href: link('rollout', id) }, id), ' '])],
      [
        'campaign',
        drain.campaign && h('a', { href: link('campaign', drain.campaign) }, drain.campaign),
      ],
    ]),
    (drained || drain.state === 'DRAIN_STATE_OVERDUE') &&
      command(`drover host undrain ${drain.host}`, 'To start its nodes again, run:'),
  );
}
