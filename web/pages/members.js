// The grid of a rollout's members: a row each, a column for each thing that is done to them.
import { h } from './dom.js';
import { now, page } from './page.js';
import { badge } from './signs.js';
import {
  at,
  count,
  memberName,
  roleWords,
  tag,
  took,
  versions,
  waitReason,
  word,
} from './words.js';

/** @type {Api.Column[]} */
const COLUMNS = ['COLUMN_PREFETCH', 'COLUMN_STOP', 'COLUMN_UP', 'COLUMN_JOIN', 'COLUMN_RECOVER'];
const MOST = 12; // rows, before those that are done or still to come are folded
const NEXT = 3; // of those to come stay

/** @param {Api.Cell | undefined} cell */
function cellOf(cell) {
  if (!cell || cell.state === 'CELL_STATE_PENDING') return '';
  const running = cell.state === 'CELL_STATE_RUNNING';
  const ms = (at(cell.ended_at) || now()) - at(cell.started_at);
  const time = running ? cell.text || `${Math.floor(Math.max(0, ms) / 1000)} s` : took(ms);
  return badge(word('CellState', cell.state), cell.started_at ? time : '');
}

/** What runs there before and after; an image's tag can be another product's version.
 * @param {Api.MemberProgress} member @param {Api.Rollout} rollout */
function versionsOf(member, rollout) {
  const companion = rollout.companions.includes(member);
  let [from, to] = [tag(member.from_image), tag(member.to_image)];
  if (!companion && rollout.to_version && to !== rollout.to_version) {
    [from, to] = [rollout.from_version, rollout.to_version];
  }
  return member.state === 'MEMBER_STATE_PENDING' ? from : versions(from, member.version || to);
}

/** Where it stands, in words. @param {Api.MemberProgress} member @param {Api.Rollout} rollout */
function present(member, rollout) {
  if (member.skipped) return 'skipped';
  if (member.failure && !rollout.returned_to_service)
    return badge('FAILED', member.failure.cause?.replaceAll('_', ' ') || member.failure.reason);
  if (rollout.ended_at) return '';
  if (member.wait?.reason) return waitReason(member.wait);
  return member.note;
}

/** @param {Api.MemberProgress} member @param {Api.Rollout} rollout @param {Api.Column[]} columns */
function row(member, rollout, columns) {
  const { host, project, service } = member.member ?? {};
  return h(
    'tr',
    { key: `${host}/${project}/${service}`, class: member.failure ? 'failed' : '' },
    h('th', { scope: 'row' }, memberName(member.member), h('small', roleWords(member.roles))),
    h('td.where', host),
    h('td.image', versionsOf(member, rollout)),
    columns.map((column) =>
      h(
        'td.cell',
        { 'data-column': word('Column', column) },
        cellOf(member.cells.find((cell) => cell.column === column)),
      ),
    ),
    h('td.note', { colspan: columns.length + 3 }, present(member, rollout)),
  );
}

/** Which parts of a long grid are open. @type {Set<string>} */
const open = new Set();

/** @param {string} name @param {string} text @param {number} width */
const fold = (name, text, width) =>
  h(
    'tr.fold',
    { key: name },
    h(
      'td',
      { colspan: width },
      h(
        'button',
        {
          class: 'plain',
          'aria-expanded': String(open.has(name)),
          onclick: () => {
            if (!open.delete(name)) open.add(name);
            page.draw();
          },
        },
        text,
      ),
    ),
  );

/** @param {Api.Rollout} rollout */
export function members(rollout) {
  const all = [...rollout.members, ...rollout.companions];
  if (!all.length) return '';
  const pulls = all.some((member) => member.cells.some((cell) => cell.column === COLUMNS[0]));
  const columns = rollout.kind === 'ROLLOUT_KIND_RESTART' && !pulls ? COLUMNS.slice(1) : COLUMNS;
  const folds = all.length > MOST;
  const done = folds ? all.filter((member) => member.state === 'MEMBER_STATE_DONE') : [];
  const later = folds
    ? all.filter((member) => member.state === 'MEMBER_STATE_PENDING').slice(NEXT)
    : [];
  const rest = all.filter((member) => !done.includes(member) && !later.includes(member));
  const rows = (/** @type {Api.MemberProgress[]} */ some) =>
    some.map((member) => row(member, rollout, columns));
  const width = columns.length + 3;
  return h(
    'table.members',
    { '--columns': width },
    h(
      'thead',
      h(
        'tr',
        ['NODE', 'HOST', 'IMAGE', ...columns.map((column) => word('Column', column))].map((name) =>
          h('th', { scope: 'col' }, name),
        ),
      ),
    ),
    h(
      'tbody',
      done.length > 0 && fold('done', `✔ ${count(done.length, 'node')} done`, width),
      open.has('done') && rows(done),
      rows(rest),
      later.length > 0 && fold('later', `… ${count(later.length, 'more node')} pending`, width),
      open.has('later') && rows(later),
    ),
  );
}
