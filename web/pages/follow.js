// One event stream that lasts: it begins again after each break, where it stopped, and rests while the tab is hidden.
import { connection, page } from './page.js';

/**
 * @param {string} call
 * @param {Record<string, any>} request
 * @param {(message: any) => void} take
 * @returns {() => void} ends it
 */
export function follow(call, request, take) {
  /** @type {EventSource | undefined} */
  let source;
  let last = '';
  let over = false;
  let tries = 0;
  let timer = 0;

  const rest = () => {
    clearTimeout(timer);
    source?.close();
    source = undefined;
  };
  const end = () => {
    over = true;
    rest();
    document.removeEventListener('visibilitychange', look);
  };
  const begin = () => {
    const query = new URLSearchParams({ ...request, ...(last && { since_sequence: last }) });
    source = new EventSource(`api/v1/${call}?${query}`);
    source.onmessage = (event) => {
      connection('');
      tries = 0;
      last = event.lastEventId || last;
      take(JSON.parse(event.data));
    };
    source.addEventListener('end', end);
    // The browser's own tries end for good after an answer that is an error.
    source.onerror = () => {
      rest();
      timer = window.setTimeout(begin, Math.min(1000 * 2 ** tries++, 10_000));
      // Finds out what is wrong; where it is the stream alone, what is shown stays fresh all the same.
      page.reload();
    };
  };
  const look = () => {
    rest();
    if (!document.hidden && !over) begin();
  };
  document.addEventListener('visibilitychange', look);
  look();
  return end;
}
