// What costs a question to clusters or hosts. It is fetched in the background, so that it delays nothing else.
import { h } from './dom.js';
import { ageOf, page, Refusal } from './page.js';
import { badge } from './signs.js';

/**
 * A screen's `load` calls `refresh`. That fetches again after `seconds`, or if `key` has changed, but spends at most
 * a quarter of the time on it. The view must show `note`.
 * @template T
 * @param {() => Promise<T>} fetchValue
 * @param {number | ((value: T) => number)} seconds
 */
export function observed(fetchValue, seconds) {
  let [known, problem, asOf, dueAt, restsUntil] = ['', '', 0, 0, 0];
  const observation = {
    /** @type {T | undefined} */
    value: undefined,
    async refresh(key = '') {
      const began = Date.now();
      if (began < restsUntil || (!problem && key === known && began < dueAt)) return;
      restsUntil = Number.POSITIVE_INFINITY;
      try {
        observation.value = await fetchValue();
        [known, problem, asOf] = [key, '', began];
        dueAt = began + 1000 * (typeof seconds === 'number' ? seconds : seconds(observation.value));
      } catch (error) {
        if (!(error instanceof Refusal)) throw error;
        if (!page.lost) [observation.value, problem] = [undefined, error.message];
      }
      restsUntil = began + 4 * (Date.now() - began);
      page.draw();
    },
    note: () =>
      problem
        ? h('p.refused', { role: 'alert' }, badge('FAILED', problem))
        : h('p.dim', asOf ? ageOf(asOf) && `Checked ${ageOf(asOf)} ago` : 'Checking…'),
  };
  return observation;
}
