// The fleet's hosts; one of them with its projects, its policy, and cordon.
import { asks } from './ask.js';
import { attentionList, byCause, loadAttention } from './attention.js';
import { h } from './dom.js';
import { drainNote, drainSection, drainWord, undrainButton } from './drain.js';
import { byName, limited } from './lists.js';
import { logLink } from './log.js';
import { observed } from './observed.js';
import { call, collect, may, now } from './page.js';
import { ago, command, facts, filterLine, fits, link, section, table } from './parts.js';
import { badge, rank } from './signs.js';
import { at, bytes, count, roughly, span, took } from './words.js';

/** @param {Api.Host} host */
function stateWord({ revoked, connected, engine_error, is_silent }) {
  if (revoked) return 'revoked';
  if (!connected) return 'disconnected';
  if (is_silent) return 'unreachable';
  return engine_error ? 'Docker unreachable' : 'connected';
}

/** @param {Api.Host} host */
const stateOf = (host) => [
  badge(stateWord(host)),
  host.cordoned && [' ', badge('cordoned')],
  host.drain && [' ', badge(drainWord(host.drain))],
];

/** Problems first, revoked hosts last. @param {Api.Host} host */
const order = (host) =>
  host.revoked ? 9 : rank(stateWord(host)) - Number(host.cordoned || Boolean(host.drain));

const loadHosts = async () =>
  (await collect('FleetService/StreamHosts', { brief: true }))
    .flatMap((part) => part.hosts)
    .sort((a, b) => order(a) - order(b) || byName(a.name, b.name));

/** A list of 10,000 is fetched every 40 seconds. Its key is the number of attention items. */
export const observedHosts = () => observed(loadHosts, (hosts) => hosts.length / 250);

/** @param {Api.Host[]} hosts */
export function hostCounts(hosts) {
  const states = hosts.map(stateWord).filter((state) => state !== 'revoked');
  const connected = states.filter((state) => state !== 'disconnected');
  const broken = connected.filter((state) => state !== 'connected').length;
  return badge(broken || connected.length < states.length ? 'WARN' : 'connected', [
    `${connected.length} of ${count(states.length, 'host')} connected`,
    broken > 0 && `, ${broken} cannot reach Docker`,
  ]);
}

/** @param {Api.Host} host */
const row = (host) => ({
  key: host.id,
  href: link('host', host.name),
  cells: [
    host.name,
    stateOf(host),
    !host.connected && ago(host.last_seen),
    disk(host),
    host.engine_version,
    host.agent_version,
    host.projects.length > 2
      ? count(host.projects.length, 'project')
      : host.projects.map((project) => project.name).join(', '),
  ],
  note: host.engine_error || host.protocol_mismatch || (host.drain && drainNote(host.drain)),
});

/** @param {Api.Host} host */
const disk = (host) =>
  Number(host.disk_total_bytes) > 0 &&
  `${bytes(host.disk_free_bytes)} free of ${bytes(host.disk_total_bytes)}`;

/** @returns {import('./page.js').Screen} */
export function hostsScreen() {
  const all = observedHosts();
  const list = limited(100, 'hosts');
  return {
    title: () => 'Hosts',
    load: async () => all.refresh(String((await loadAttention()).total)),
    view: (hosts = all.value) => [
      hosts && h('header.title', h('h1', 'Hosts'), hosts[0] && h('p.what', hostCounts(hosts))),
      all.note(),
      hosts?.length
        ? h(
            'section',
            filterLine('Filter by name, state or project'),
            list(
              hosts.filter((host) =>
                fits(
                  host.name,
                  stateWord(host),
                  host.connected || host.revoked ? '' : 'lost',
                  host.cordoned ? 'cordoned' : '',
                  host.drain ? drainWord(host.drain) : '',
                  host.engine_error,
                  host.projects.map((project) => project.name),
                ),
              ),
              (some) =>
                table(
                  ['HOST', 'STATE', 'LAST SEEN', 'DISK', 'ENGINE', 'AGENT', 'PROJECTS'],
                  some.map(row),
                ),
            ),
          )
        : hosts && command('drover token create', 'No hosts are enrolled. To enroll one, run:'),
    ],
  };
}

/** @param {Api.Host} host */
function cordon(host) {
  const verb = host.cordoned ? 'Uncordon' : 'Cordon';
  const name = /** @type {const} */ (`FleetService/${verb}Host`);
  return (
    may(name) &&
    h(
      'button',
      {
        onclick: asks({
          title: `${verb} ${host.name}`,
          text: host.cordoned
            ? 'Drover will send operations to this host again.'
            : 'Drover will send no new operations to this host until you uncordon it. Its containers keep running.',
          button: verb,
          command: `drover host ${verb.toLowerCase()} ${host.name}`,
          act: async () => {
            await call(name, { host: host.name });
          },
        }),
      },
      verb,
    )
  );
}

/** @param {string} name @returns {import('./page.js').Screen} */
export function hostScreen(name) {
  /** @type {Api.Host | undefined} */
  let host;
  /** @type {Api.AttentionItem[]} */
  let problems = [];
  const asked = observed(() => call('FleetService/GetHost', { host: name }), 5);
  return {
    title: () => name,
    load: async () => {
      host = (await call('FleetService/GetHost', { host: name, as_reported: true })).host;
      asked.refresh();
      if (host && asked.value?.host?.is_silent) host.is_silent = true;
      problems = (await loadAttention()).items.filter((item) => item.host === host?.name);
    },
    view: () => {
      if (!host) return '';
      const offset = span(host.clock_offset);
      return [
        h(
          'header.title',
          h('h1', host.name),
          h('p.state', stateOf(host)),
          h(
            'p.what',
            host.connected
              ? `connected for ${roughly(now() - at(host.connected_since))}`
              : ['last seen ', ago(host.last_seen)],
          ),
        ),
        problems.length > 0 && attentionList(byCause(problems), []),
        host.is_silent &&
          h('p', badge('FAILED', 'Its agent does not answer. This is its last report.')),
        host.engine_error && h('p', badge('FAILED', host.engine_error)),
        host.protocol_mismatch && h('p', badge('WARN', host.protocol_mismatch)),
        h('div.actions', host.drain && undrainButton(host.drain), cordon(host)),
        host.drain && drainSection(host.drain),
        section(
          'Services',
          table(
            ['SERVICE', 'IMAGE', 'CONTAINER', 'HEALTH', 'RESTARTS'],
            host.projects.flatMap((project) =>
              project.services.map((service) => ({
                key: `${project.name}/${service.name}`,
                cells: [
                  logLink(
                    {
                      name: '',
                      host: host?.name ?? '',
                      project: project.name,
                      service: service.name,
                    },
                    `${project.name}/${service.name}`,
                  ),
                  service.image,
                  service.container_state &&
                    badge(
                      service.container_state === 'running' ? 'running' : 'WARN',
                      service.container_state,
                    ),
                  service.health,
                  service.restart_count,
                ],
              })),
            ),
          ),
          host.projects.map(
            (project) =>
              project.error && h('p', badge('FAILED', `${project.name}: ${project.error}`)),
          ),
        ),
        facts([
          ['disk', disk(host)],
          [
            'clock',
            host.clock_offset && `${took(Math.abs(offset))} ${offset < 0 ? 'behind' : 'ahead'}`,
          ],
          [
            'certificate',
            host.certificate_ends &&
              (at(host.certificate_ends) > now()
                ? `expires in ${roughly(at(host.certificate_ends) - now())}`
                : badge('FAILED', 'expired')),
          ],
          ['engine', host.engine_version],
          ['compose', host.compose_versions.join(', ')],
          ['agent', host.agent_version],
          ['policy', host.policy_summary.join(' · ')],
        ]),
      ];
    },
  };
}
