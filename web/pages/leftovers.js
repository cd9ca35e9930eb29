// What rollouts left behind. Removing it is for good, so it is typed.
import { h } from './dom.js';
import { observed } from './observed.js';
import { call } from './page.js';
import { ago, command, folded, link, section, table } from './parts.js';
import { badge } from './signs.js';
import { bytes, quoted } from './words.js';

/** @type {Record<string, string>} */
const KINDS = {
  LEFTOVER_KIND_COLD_COPY: 'volume backup',
  LEFTOVER_KIND_KEPT_VOLUME: 'retained data',
  LEFTOVER_KIND_SNAPSHOT: 'snapshot',
  LEFTOVER_KIND_IMAGE: 'previous image',
  LEFTOVER_KIND_REHEARSAL: 'kept rehearsal',
};

/** @param {Api.Leftover} leftover */
const placeOf = ({ host, project, service, path }) =>
  host ? [host, project, service].join('/') : `repository ${path}`;

/** After `--` if it would be read as an option. @param {string} name */
const lastArgument = (name) => (name.startsWith('-') ? '-- ' : '') + quoted(name);

/** @param {Api.Leftover} leftover */
const removal = (leftover) =>
  leftover.kind === 'LEFTOVER_KIND_SNAPSHOT'
    ? `drover snapshot delete ${quoted(leftover.cluster)} ${lastArgument(leftover.name)}`
    : `drover leftovers remove ${quoted(placeOf(leftover))} ${lastArgument(leftover.name)}`;

/** @returns {import('./page.js').Screen} */
export function leftoversScreen() {
  const listing = observed(() => call('FleetService/ListLeftovers', {}), 120);
  return {
    title: () => 'Retained backups',
    load: async () => void listing.refresh(),
    view: () => {
      const found = listing.value;
      if (!found) return listing.note();
      const total = found.leftovers.reduce((sum, leftover) => sum + Number(leftover.bytes ?? 0), 0);
      return [
        h(
          'header.title',
          h('h1', 'Retained backups'),
          total > 0 && h('p.what', `${bytes(String(total))} on hosts`),
          listing.note(),
        ),
        found.leftovers.length
          ? table(
              ['NAME', 'CLUSTER', 'LOCATION', 'SIZE', 'CREATED'],
              found.leftovers.map((leftover) => ({
                key: `${leftover.kind} ${placeOf(leftover)} ${leftover.name}`,
                cells: [
                  [leftover.name, h('small', KINDS[leftover.kind])],
                  leftover.cluster &&
                    h('a', { href: link('cluster', leftover.cluster) }, leftover.cluster),
                  placeOf(leftover),
                  leftover.bytes && bytes(leftover.bytes),
                  ago(leftover.created_at),
                ],
                note: folded('Delete permanently', command(removal(leftover))),
              })),
            )
          : h('p', 'No retained backups were found.'),
        found.unseen.length > 0 &&
          section(
            'Not checked',
            found.unseen.map(({ what, reason }) => h('p', badge('WARN', `${what}: ${reason}`))),
          ),
      ];
    },
  };
}
