// Long lists. A list that is not shown in full says so, and has a button that continues it.
import { h } from './dom.js';
import { page } from './page.js';

/** @typedef {import('./dom.js').Content} Content */

/** @param {string} text @param {string} label @param {() => void} onclick */
export const more = (text, label, onclick) =>
  h('p.more', h('span', text), h('button', { onclick }, label));

/**
 * Shows a list that the browser already has, `step` items at a time.
 * @param {number} step
 * @param {string} noun in the plural
 * @returns {<T>(items: T[], render: (shown: T[]) => Content) => Content}
 */
export function limited(step, noun) {
  let limit = step;
  return (items, render) => [
    items.length ? render(items.slice(0, limit)) : h('p.more', `No matching ${noun}.`),
    items.length > limit &&
      more(`Showing ${limit} of ${items.length} ${noun}.`, `Show more ${noun}`, () => {
        limit += Math.max(step, 100);
        page.draw();
      }),
  ];
}

/**
 * A list that the controller returns in pages. `load` refreshes all pages that were requested so far.
 * @template {{id: string}} T
 * @template {{next_page_token: string, more_open: boolean}} Response
 * @param {string} noun in the plural
 * @param {(token: string) => Promise<Response>} fetchPage
 * @param {(response: Response) => T[]} itemsOf
 */
export function paged(noun, fetchPage, itemsOf) {
  let pages = 1;
  let latest = 0;
  const list = {
    /** @type {T[]} */
    items: [],
    cut: false,
    async load() {
      const attempt = ++latest;
      /** @type {Map<string, T>} */
      const found = new Map();
      let [token, left] = ['', pages];
      do {
        const response = await fetchPage(token);
        for (const item of itemsOf(response)) found.set(item.id, item);
        token = response.next_page_token;
        if (!response.more_open) left--;
      } while (token && left > 0);
      if (attempt === latest) [list.items, list.cut] = [[...found.values()], Boolean(token)];
    },
    /** @returns {Content} */
    footer: () =>
      list.cut &&
      more(`Older finished ${noun} are not shown or searched.`, `Load older ${noun}`, () => {
        pages++;
        page.reload();
      }),
  };
  return list;
}

/** Sorts h2 before h10. */
export const byName = new Intl.Collator('en', { numeric: true }).compare;
