// The end of a container's log, as far as one's role may see it.
import { h } from './dom.js';
import { observed } from './observed.js';
import { collect, may } from './page.js';
import { command, link } from './parts.js';
import { quoted } from './words.js';

const LINES = 200;

/** A link to it, or only the words. @param {Api.MemberRef | undefined} member @param {import('./dom.js').Content} text */
export const logLink = (member, text) =>
  member?.service && may('FleetService/TailLog')
    ? h('a', { href: link('log', member.host, member.project, member.service) }, text)
    : text;

/** @param {string} host @param {string} project @param {string} service @returns {import('./page.js').Screen} */
export function logScreen(host, project, service) {
  const log = observed(
    () => collect('FleetService/TailLog', { host, project, service, lines: LINES }),
    5,
  );
  return {
    title: () => `Log · ${service}`,
    load: async () => void (may('FleetService/TailLog') && log.refresh()),
    view: () => {
      if (!may('FleetService/TailLog')) return h('p.dim', 'Your role cannot read logs.');
      const lines = log.value?.flatMap((part) => part.lines);
      if (!lines) return log.note();
      return [
        h(
          'header.title',
          h('h1', `${project}/${service}`),
          h(
            'p.what',
            `Last ${lines.length} log lines, on `,
            h('a', { href: link('host', host) }, host),
          ),
          log.note(),
        ),
        h('pre.log', lines.join('\n') || 'The log is empty.'),
        command(
          `drover logs ${quoted([host, project, service].join('/'))} --follow`,
          'To follow the log:',
        ),
      ];
    },
  };
}
