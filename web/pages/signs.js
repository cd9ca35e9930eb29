// A state is a sign, a word and a colour, in that order. The word is the enum's own; here is only how it looks.
import { h } from './dom.js';

/** @typedef {'good' | 'bad' | 'warn' | 'busy' | 'dim'} Tone */
/** @typedef {{shape: keyof typeof SHAPES, text: string, tone: Tone}} Sign */

const SHAPES = {
  check: 'M3 8.6 6.4 12 13 4.6',
  cross: 'M4 4l8 8M12 4l-8 8',
  pause: 'M5.4 3.5v9M10.6 3.5v9',
  clock: 'M8 2.2a5.8 5.8 0 1 1 0 11.6A5.8 5.8 0 1 1 8 2.2M8 5v3.2l2.1 1.4',
  mark: 'M8 2.4 14.4 13.4H1.6ZM8 6.4v3M8 11.4v.1',
  stop: 'M4.2 4.2h7.6v7.6H4.2Z',
  back: 'M6 3 2.8 6.2 6 9.4M3.2 6.2h6.2a3.3 3.3 0 0 1 0 6.6H6.5',
  skip: 'M3.5 4l4 4-4 4M8.5 4l4 4-4 4',
  question: 'M5.4 5.6a2.6 2.6 0 1 1 3.9 2.2C8.4 8.4 8 8.8 8 9.8M8 12.8v.1',
  dot: 'M8 7.9v.2',
  copy: 'M5.5 5.5h7.3v7.3H5.5ZM10.4 3.2H3.2v7.2',
  menu: 'M2.5 4.5h11M2.5 8h11M2.5 11.5h11',
};

/** @type {Record<string, Sign>} */
const SIGNS = {};
/** @param {keyof typeof SHAPES} shape @param {string} text @param {Tone} tone @param {string} words */
const look = (shape, text, tone, words) => {
  for (const word of words.split(',')) SIGNS[word] = { shape, text, tone };
};
look('check', '✔', 'good', 'SUCCEEDED,SUCCESS,DONE,PASS,connected,running,green,serving');
look(
  'cross',
  '✖',
  'bad',
  'FAILED,PARTIAL,BLOCK,BLOCKED,UNREACHABLE,CRITICAL,DENIED,Docker unreachable,unreachable,disconnected,revoked,drain overdue,red,down,failed',
);
look('stop', '■', 'bad', 'ABORTED');
look('back', '↩', 'warn', 'ROLLED BACK');
look('pause', '‖', 'warn', 'PAUSED,STOPPED,ASKING,drain paused');
look(
  'mark',
  '!',
  'warn',
  'WARN,WAIVED,NOT CHECKED,WARNING,INCOMPLETE,HELD BACK,SUCCEEDED WITH PROBLEMS,BUSY,cordoned,drained,yellow,impaired,stopped',
);
look('skip', '»', 'dim', 'LEFT');
look('question', '?', 'dim', 'UNKNOWN,unknown');
look('dot', '·', 'dim', 'PLANNED,PENDING,WAITING');

/** States whose names in the API would mislead. @type {Record<string, string>} */
const LABELS = { RESTORING: 'CLEANING UP', ASKING: 'NEEDS APPROVAL', WAVE: 'RUNNING' };

/** For sorting: problems first, then work in progress. @param {string} word */
export const rank = (word) => ['bad', 'warn', 'busy', 'dim', 'good'].indexOf(signOf(word).tone);

/** A word that is not above is at work. @param {string} word @returns {Sign} */
export const signOf = (word) => SIGNS[word] ?? { shape: 'clock', text: '◷', tone: 'busy' };

/** Whether it stands still until a person says something. @param {string} word */
export const stands = (word) => signOf(word).shape === 'pause';

/** @param {keyof typeof SHAPES} shape */
export const icon = (shape) =>
  h(
    'svg',
    { viewBox: '0 0 16 16', class: 'icon', 'aria-hidden': 'true', key: shape },
    h('path', { d: SHAPES[shape] }),
  );

/**
 * Sign, word and colour. `text`: what is said in the word's place.
 * @param {string} word
 * @param {import('./dom.js').Content} [text]
 */
export function badge(word, text = LABELS[word] ?? word) {
  const { shape, tone } = signOf(word);
  return h('span', { class: `sign ${tone}` }, icon(shape), h('span', text));
}
