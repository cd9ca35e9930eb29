// What happened: in the fleet, in one cluster, or in one rollout.
import { h } from './dom.js';
import { limited, more } from './lists.js';
import { call, now } from './page.js';
import { filterLine, fits, link } from './parts.js';
import { at, moment, person, withPersons } from './words.js';

const PAGE = 200;
const MOST = 2000; // kept, unless older ones were asked for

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
          withPersons(event.text) || event.kind,
          event.fields.by &&
            !event.text.includes(event.fields.by) &&
            h('small', ` by ${person(event.fields.by)}`),
          event.member && event.host && h('small', ` ${event.host}`),
        ),
      ),
    ),
  );

/** @param {string} [rollout] its id @param {string} [cluster] @returns {import('./page.js').Screen} */
export function eventsScreen(rollout = '', cluster = '') {
  /** Oldest first. @type {Api.Event[]} */
  let events = [];
  let since_sequence = '0';
  /** Where older ones go on; empty if there are none. */
  let previous = '';
  let most = MOST;
  const list = limited(MOST, 'events');

  /** @param {Partial<Api.ListEventsRequest>} range */
  const read = (range) =>
    call('EventService/ListEvents', {
      ...(rollout ? { rollout_id: rollout } : { cluster, before_sequence: '0' }),
      page_size: rollout ? 1000 : PAGE,
      ...range,
    });
  const older = async () => {
    const before_sequence = previous;
    const found = await read({ before_sequence });
    if (previous !== before_sequence) return; // clicked twice
    [events, most] = [[...found.events, ...events], Number.POSITIVE_INFINITY];
    previous = found.previous_sequence ?? '';
  };
  const subject = rollout || cluster;
  return {
    title: () => 'Events',
    load: async () => {
      const isFirst = since_sequence === '0';
      let found = await read({ since_sequence });
      let added = found.events;
      const newest = found.next_sequence;
      while (found.more && (rollout || !isFirst)) {
        const before_sequence = found.previous_sequence;
        found = await read(
          rollout ? { since_sequence: found.next_sequence } : { since_sequence, before_sequence },
        );
        added = rollout ? [...added, ...found.events] : [...found.events, ...added];
      }
      if (isFirst) previous = found.previous_sequence ?? '';
      since_sequence = rollout ? found.next_sequence : newest;
      events = [...events, ...added];
      if (rollout || events.length <= most) return;
      events = events.slice(-most);
      previous = events[0]?.sequence ?? '';
    },
    view: () => [
      h('header.title', h('h1', subject ? `Events of ${subject}` : 'Events')),
      filterLine('Filter by cluster, host, node or text'),
      list(
        events
          .filter(({ cluster, host, member, kind, fields, text, rollout_id }) =>
            fits(
              cluster,
              host,
              member,
              kind,
              fields.by ?? '',
              fields.cluster ?? '',
              text,
              rollout_id,
            ),
          )
          .reverse(),
        (shown) => eventList(shown, !rollout),
      ),
      previous && more('Older events are not shown or searched.', 'Load older events', older),
    ],
  };
}
