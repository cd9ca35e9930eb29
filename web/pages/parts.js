// What several screens are made of.
import { h } from './dom.js';
import { now, page } from './page.js';
import { badge, icon } from './signs.js';
import { at, brief, moment, roughly, waitReason } from './words.js';

/** @typedef {import('./dom.js').Content} Content */

/** The address of a screen: link('rollout', id). @param {...string} parts */
export const link = (...parts) => `#/${parts.map(encodeURIComponent).join('/')}`;

/** @param {string} title @param {...Content} contents */
export const section = (title, ...contents) =>
  h('section', { key: title }, h('h2', title), ...contents);

/** "4 min ago", and the moment itself to whoever points at it. @param {string | undefined} stamp */
export const ago = (stamp) =>
  stamp
    ? h('time', { datetime: stamp, title: moment(stamp, 0) }, `${roughly(now() - at(stamp))} ago`)
    : '-';

/**
 * A command to copy: what is rare, or cannot be taken back, is typed.
 * @param {string} command
 * @param {Content} [says]
 */
export const command = (command, says) =>
  h(
    'div.command',
    { key: command },
    says ? h('p', says) : '',
    h(
      'div',
      h('code', command),
      h(
        'button',
        {
          type: 'button',
          class: 'plain',
          title: 'Copy',
          'aria-label': `Copy: ${command}`,
          onclick: copy,
        },
        icon('copy'),
      ),
    ),
  );

/** @param {MouseEvent} event */
async function copy(event) {
  const button = /** @type {HTMLElement} */ (event.currentTarget);
  const code = /** @type {HTMLElement} */ (button.previousElementSibling);
  getSelection()?.selectAllChildren(code);
  try {
    await navigator.clipboard.writeText(code.textContent ?? '');
    button.classList.add('copied');
    setTimeout(() => button.classList.remove('copied'), 1500);
  } catch {
    // Without a secure address the browser lets nobody write there: the command is marked, for the keyboard.
  }
}

/**
 * What is waited for, since when, until when, and what would end it.
 * @param {Api.Wait} wait
 * @param {string} who
 */
export function waiting(wait, who) {
  const since = now() - at(wait.since);
  const limit = at(wait.until) - at(wait.since);
  return h(
    'div.wait',
    { key: `${who} ${wait.reason}` },
    badge('', [who && h('b', `${who} `), waitReason(wait)]),
    wait.until && h('span.bar', { '--fill': Math.min(1, since / limit).toFixed(3) }),
    wait.since &&
      h(
        'span',
        !wait.until
          ? `${roughly(since)}, no timeout`
          : since < limit
            ? `${brief(since)} of ${brief(limit)}`
            : wait.fixed_length
              ? brief(limit)
              : 'timed out',
      ),
    wait.ends_when && h('span.dim', `until ${wait.ends_when}`),
  );
}

/** Health and exposure; empty for a service. @param {Api.Cluster | undefined} cluster */
export const verdictText = (cluster) =>
  cluster?.verdict ? `${cluster.name} ${cluster.verdict.text}` : '';

/** @param {Api.Cluster | undefined} cluster */
export const verdictLine = (cluster) =>
  cluster?.verdict && h('p.reason', badge(cluster.verdict.state, verdictText(cluster)));

/** @typedef {{key: string, href?: string, cells: Content[], note?: Content}} Row */
/**
 * Errors and other long text belong in `note`, which gets its own line.
 * On a phone each row is a card, whose cells carry their column's name and vanish where they are empty.
 * @param {string[]} columns "" where the cells speak for themselves
 * @param {Row[]} rows
 * @param {string} [kind] a class
 */
export const table = (columns, rows, kind = '') =>
  h(
    'table',
    { class: kind, '--columns': columns.length },
    h(
      'thead',
      h(
        'tr',
        columns.map((column) => h('th', { scope: 'col' }, column)),
      ),
    ),
    h(
      'tbody',
      rows.map(({ key, href, cells, note }) =>
        h(
          'tr',
          { key, class: href ? 'opens' : '' },
          cells.map((cell, i) =>
            i === 0
              ? h('th', { scope: 'row' }, href ? h('a', { href }, cell) : cell)
              : h('td', { 'data-column': columns[i] }, cell),
          ),
          note && h('td.note', { colspan: columns.length }, note),
        ),
      ),
    ),
  );

/** Names and their values; empty ones are left out. @param {[string, Content][]} facts */
export const facts = (facts) =>
  h(
    'dl',
    facts
      .filter(([, value]) => (Array.isArray(value) ? value.some(Boolean) : value))
      .map(([name, value]) => h('div', { key: name }, h('dt', name), h('dd', value))),
  );

/** A part that is closed until somebody wants it. @param {Content} title @param {...Content} contents */
export const folded = (title, ...contents) => h('details', h('summary', title), ...contents);

/** The address without its filter. */
export const screenAddress = () => location.hash.split('?')[0] ?? '';

const filterText = () => new URLSearchParams(location.hash.split('?')[1]).get('filter') ?? '';

/** @param {string} address @param {string} [filter] */
export const withFilter = (address, filter = filterText()) =>
  filter ? `${address}?${new URLSearchParams({ filter })}` : address;

/** One line that narrows a table. Its text is part of the address. @param {string} label */
export const filterLine = (label) =>
  h('input', {
    type: 'search',
    class: 'filter',
    placeholder: label,
    'aria-label': label,
    autocomplete: 'off',
    value: filterText(),
    oninput: (/** @type {{target: HTMLInputElement}} */ event) => {
      history.replaceState(null, '', withFilter(screenAddress(), event.target.value));
      page.draw();
    },
  });

/** Whether each word of the filter occurs, and not in the middle of a word. @param {...(string | string[] | Record<string, string>)} texts */
export function fits(...texts) {
  const all = texts
    .map((text) =>
      typeof text === 'string'
        ? text
        : Object.entries(text)
            .map(([name, value]) => `${name}=${value} ${value}`)
            .join(' '),
    )
    .join(' ')
    .toLowerCase();
  return filterText()
    .toLowerCase()
    .split(/\s+/)
    .map((word) => word.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&').replace(/^[a-z]/, '(?<![a-z])$&'))
    .every((pattern) => new RegExp(pattern).test(all));
}
