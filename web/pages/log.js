// The end of a container's log, as far as one's role may see it.
import { h } from './dom.js';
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
  /** @type {string[] | undefined} */
  let lines;
  return {
    title: () => `Log · ${service}`,
    again: 5,
    load: async () => {
      const parts = await collect('FleetService/TailLog', { host, project, service, lines: LINES });
      lines = parts.flatMap((part) => part.lines);
    },
    view: () =>
      lines && [
        h(
          'header.title',
          h('h1', `${project}/${service}`),
          h(
            'p.what',
            `Last ${lines.length} log lines, on `,
            h('a', { href: link('host', host) }, host),
          ),
        ),
        h('pre.log', lines.join('\n') || 'The log is empty.'),
        command(
          `drover logs ${quoted([host, project, service].join('/'))} --follow`,
          'To follow the log:',
        ),
      ],
  };
}
