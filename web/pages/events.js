// What happened: in the fleet, or in one rollout.
import { h } from './dom.js';
import { more } from './lists.js';
import { call, now } from './page.js';
import { filterLine, fits, link } from './parts.js';
import { at, moment, person } from './words.js';

const PAGE = 200;
const MOST = 2000; // kept

/** @param {Api.Event} event */
const who = (event) => event.member || event.host;

/** @param {Api.Event[]} events newest first @param {boolean} [mixed] of several rollouts */
export const eventList = (events, mixed = true) =>
  h(
    'ol.events',
    events.map((event) =>
      h(
        'li',
        { key: event.sequence },
        h(
          'time',
          { datetime: event.time, title: new Date(at(event.time)).toString() },
          moment(event.time, now()),
        ),
        mixed &&
          h(
            'span.of',
            event.rollout_id
              ? h(
                  'a',
                  {
                    href: link(
                      event.kind.startsWith('campaign.') ? 'campaign' : 'rollout',
                      event.rollout_id,
                    ),
                  },
                  event.cluster || event.rollout_id,
                )
              : 'fleet',
          ),
        h(
          'span',
          !event.text.startsWith(who(event)) && h('b', who(event), ': '),
          event.text || event.kind,
          event.fields.by &&
            !event.text.includes(event.fields.by) &&
            h('small', ` by ${person(event.fields.by)}`),
          event.member && event.host && h('small', ` ${event.host}`),
        ),
      ),
    ),
  );

/** The newest event's number, as good as known: each rollout has that of its own last one. @param {Api.Rollout[]} rollouts */
const newest = (rollouts) => Math.max(0, ...rollouts.map((rollout) => Number(rollout.sequence)));

/** @param {string} [rollout] its id; none: all @returns {import('./page.js').Screen} */
export function eventsScreen(rollout = '') {
  /** Oldest first. @type {Api.Event[]} */
  let events = [];
  let from = -1; // events after this one were asked for

  /** @param {number} since @param {number} until */
  const between = async (since, until) => {
    const found = [];
    for (let next = since, cut = true; cut && next < until;) {
      const page = await call('EventService/ListEvents', {
        rollout_id: rollout,
        since_sequence: String(next),
        page_size: 1000,
      });
      found.push(...page.events.filter((event) => Number(event.sequence) <= until));
      next = Number(page.next_sequence);
      cut = page.more;
      found.splice(0, found.length - MOST - 1);
    }
    return found;
  };
  const older = async () => {
    const since = Math.max(0, from - PAGE);
    const found = await between(since, from);
    if (from <= since) return; // clicked twice
    events = [...found, ...events];
    from = since;
  };
  return {
    title: () => 'Events',
    load: async () => {
      if (from < 0) {
        const { rollouts } = await call('RolloutService/ListRollouts', {});
        from = rollout ? 0 : Math.max(0, newest(rollouts) - PAGE);
      }
      const added = await between(
        Number(events.at(-1)?.sequence ?? from),
        Number.POSITIVE_INFINITY,
      );
      events.push(...added);
      if (added.length > 0 && events.length > MOST)
        from = Number(events.splice(0, events.length - MOST).at(-1)?.sequence);
    },
    view: () => [
      h('header.title', h('h1', rollout ? `Events of ${rollout}` : 'Events')),
      filterLine('Filter by cluster, host, node or text'),
      eventList(
        events
          .filter((event) =>
            fits(
              event.cluster,
              event.host,
              event.member,
              event.kind,
              event.fields.by ?? '',
              event.fields.cluster ?? '',
              event.text,
              event.rollout_id,
            ),
          )
          .reverse(),
        !rollout,
      ),
      from > 0 && more('Older events are not shown or searched.', 'Load older events', older),
      !events.length && h('p.dim', 'No events.'),
    ],
  };
}
