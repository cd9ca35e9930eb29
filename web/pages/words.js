// How times, sizes, versions and enums are said: as the drover command says them (controller/cli/render/format.cc).
// What belongs together stays on one line: NB is a space that does not break.

const NB = '\u00a0';

/** @param {string | undefined} stamp a Timestamp @returns {number} milliseconds; 0 where there is none */
export const at = (stamp) => (stamp ? Date.parse(stamp) : 0);

/** @param {string | undefined} duration a Duration: "35s" @returns {number} milliseconds */
export const span = (duration) => Number.parseFloat(duration ?? '0') * 1000;

/** "4.1 s", "43 s", "9 min 57 s". @param {number} ms */
export function took(ms) {
  const s = Math.floor(Math.max(0, ms) / 1000);
  if (s < 10) return `${(Math.max(0, ms) / 1000).toFixed(1)}${NB}s`;
  if (s < 120) return `${s}${NB}s`;
  if (s < 7200) return `${Math.floor(s / 60)}${NB}min${s % 60 ? `${NB}${s % 60}${NB}s` : ''}`;
  return `${Math.floor(s / 3600)}${NB}h${s % 3600 < 60 ? '' : `${NB}${Math.floor((s % 3600) / 60)}${NB}min`}`;
}

/** The same in whole seconds: "3 s". @param {number} ms */
export const brief = (ms) => took(Math.floor(ms / 1000) * 1000).replace('.0', '');

/** The largest unit alone: "43 s", "12 min", "3 h", "9 d". @param {number} ms */
export function roughly(ms) {
  const s = Math.floor(Math.max(0, ms) / 1000);
  if (s < 120) return `${s}${NB}s`;
  if (s < 7200) return `${Math.floor(s / 60)}${NB}min`;
  return s < 2 * 86400 ? `${Math.floor(s / 3600)}${NB}h` : `${Math.floor(s / 86400)}${NB}d`;
}

/** "00:41", "1:02:03". @param {number} ms */
export function clock(ms) {
  const s = Math.floor(Math.max(0, ms) / 1000);
  const two = (/** @type {number} */ n) => String(Math.floor(n)).padStart(2, '0');
  return s < 3600
    ? `${two(s / 60)}:${two(s % 60)}`
    : `${Math.floor(s / 3600)}:${two((s % 3600) / 60)}:${two(s % 60)}`;
}

/** "02:14:40Z", with the day where it is not today's. @param {string | undefined} stamp @param {number} now */
export function moment(stamp, now) {
  if (!stamp) return '-';
  const text = new Date(at(stamp)).toISOString();
  const time = `${text.slice(11, 19)}Z`;
  return text.slice(0, 10) === new Date(now).toISOString().slice(0, 10)
    ? time
    : `${text.slice(0, 10)} ${time}`;
}

/** "41 GB". @param {string | undefined} count */
export function bytes(count) {
  let value = Number(count ?? 0);
  const units = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];
  while (value >= 999.5 && units.length > 1) {
    value /= 1000;
    units.shift();
  }
  return `${value.toFixed(units[0] !== 'B' && value < 9.95 ? 1 : 0)}${NB}${units[0]}`;
}

/** "3 members". @param {number} n @param {string} noun */
export const count = (n, noun) => `${n} ${noun}${n === 1 ? '' : 's'}`;

/** The enum's own word without its prefix: ("RolloutState", "ROLLOUT_STATE_ROLLING_BACK") → "ROLLING BACK".
 * @param {string} type @param {string} value */
export const word = (type, value) =>
  value.slice(type.replace(/(?!^)[A-Z]/g, '_$&').length + 1).replaceAll('_', ' ');

/** "2.17.1 → 2.19.1". @param {string} from @param {string} to */
export const versions = (from, to) =>
  from && to && from !== to ? `${from}${NB}→${NB}${to}` : to || from;

/** The tag of an image, or the beginning of its digest. @param {string} image */
export function tag(image) {
  const [name = '', digest] = image.split('@');
  const colon = name.lastIndexOf(':');
  if (colon > name.lastIndexOf('/')) return name.slice(colon + 1);
  return digest ? `@${digest.split(':').pop()?.slice(0, 12)}` : name && 'latest';
}

/** @param {Api.MemberRef | undefined} member */
export const memberName = (member) => member?.name || `${member?.host}/${member?.service}`;

/** "data, manager". @param {string[]} roles */
export function roleWords(roles) {
  const words = [];
  if (roles.includes('data')) words.push('data');
  if (roles.some((role) => /^(cluster_manager|master|manager)$/.test(role))) words.push('manager');
  return words.join(', ') || roles[0] || '';
}

/** "waiting for os-2 in the cluster". @param {{reason: string}} wait */
export const waitReason = ({ reason }) =>
  reason.startsWith('wait') ? reason : `waiting for ${reason}`;

/** The controller calls a user of drover-web "olga by web". @param {string} name */
export const person = (name) => name.replace(/^(.*) by /, '$1 via ');

/** The same within a sentence. @param {string} text */
export const withPersons = (text) => text.replace(/\bby (\S+) by /g, 'by $1 via ');

/** @param {string} text */
export const capitalized = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** A word as a shell takes it literally. @param {string} text */
export const quoted = (text) =>
  /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

/** "upgrade 2.19.1 → 2.19.4", "reboot of host h2". @param {Api.Rollout} rollout */
export const purpose = ({ kind, from_version, to_version, drain }) =>
  drain
    ? `${drain.action || 'drain'} of host ${drain.host}`
    : `${word('RolloutKind', kind).toLowerCase()} ${versions(from_version, to_version)}`;
