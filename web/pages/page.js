// What all screens share: who looks, the controller's clock, whether the connection holds, and the calls.

/** @typedef {{name: string, role: Api.Role, fleet: string, now: string, calls: string[], version: string}} Me */
/** @typedef {import('./dom.js').Content} Content */
/**
 * One screen. `load` asks for what it shows, again after each break of the connection, and each `again` seconds.
 * `follow` opens its one stream: a browser has six connections to a page.
 * @typedef {{title: () => string, view: () => Content, load: () => Promise<void>, again?: number,
 *   follow?: () => {call: keyof Api.Calls, request: Record<string, any>, take: (message: any) => void}}} Screen
 */

export const page = {
  /** Nobody is signed in: null. @type {Me | null} */
  me: null,
  /** The controller's clock less the browser's, in milliseconds. */
  offset: 0,
  /** Since when there is no connection, by the controller's clock; 0 while there is one. */
  lostAt: 0,
  /** What is wrong with it. */
  lost: '',
  /** Why the server refuses this user, if signing in again would not help. */
  denied: '',
  /** Draws the screen again, soon. */
  draw: () => {},
  /** Asks for the screen's data again. */
  reload: () => {},
};

/** The controller's time, in milliseconds. */
export const now = () => Date.now() + page.offset;

/** @param {string} call "RolloutService/PauseRollout" */
export const may = (call) => page.me?.calls.includes(call) ?? false;

/** An answer that is an error. `code` is gRPC's word; "" where nothing answered. */
export class Refusal extends Error {
  /** @param {number} status @param {string} code @param {string} message @param {Partial<Api.ErrorDetail>} [detail] */
  constructor(status, code, message, detail = {}) {
    super(message);
    this.status = status;
    this.code = code;
    this.detail = detail;
  }
}

/** Notes that the connection holds, or what is wrong with it. @param {string} why */
export function connection(why) {
  const before = page.lost;
  page.lost = why;
  if (!why) page.lostAt = 0;
  else if (!page.lostAt) page.lostAt = now();
  if (why !== before) page.draw();
  if (before && !why) page.reload();
}

/**
 * @param {string} path below api/v1/
 * @param {object} [request] sent by POST; none: GET
 * @returns {Promise<string>}
 */
async function ask(path, request) {
  const headers = { 'content-type': 'application/json', 'drover-request': '1' };
  const options = request && { method: 'POST', headers, body: JSON.stringify(request) };
  /** @type {Response} */
  let answer;
  let text = '';
  try {
    // Preparing a plan may look at a cluster for two minutes.
    answer = await fetch(`api/v1/${path}`, { signal: AbortSignal.timeout(130_000), ...options });
    text = await answer.text();
  } catch {
    connection('drover-web is unreachable');
    throw new Refusal(0, '', 'drover-web is unreachable');
  }
  if (answer.ok) {
    if (path === 'me') connection('');
    return text;
  }
  /** @type {{code?: string, message?: string, detail?: Partial<Api.ErrorDetail>}} */
  let error = {};
  try {
    error = JSON.parse(text);
  } catch {
    // Something between here and the server answered in its own words.
  }
  const message = error.message || `the server returned HTTP ${answer.status}`;
  // A 503 can also be about one cluster or host, so only `me` decides whether the connection is lost.
  if (path === 'me')
    connection(answer.status >= 500 || (page.me && answer.status === 403) ? message : '');
  else if (answer.status === 503 || answer.status === 502) await whoAmI();
  if (answer.status === 401) page.me = null;
  page.draw();
  throw new Refusal(answer.status, error.code ?? '', message, error.detail);
}

/**
 * One call of the control API.
 * @template {keyof Api.Calls} Call
 * @param {Call} call
 * @param {Partial<Api.Calls[Call][0]>} request
 * @returns {Promise<Api.Calls[Call][1]>}
 */
export const call = async (call, request) => JSON.parse(await ask(call, request));

/**
 * All messages of a call that streams and ends by itself.
 * @template {keyof Api.Calls} Call
 * @param {Call} call
 * @param {Partial<Api.Calls[Call][0]>} request
 * @returns {Promise<Api.Calls[Call][1][]>}
 */
export async function collect(call, request) {
  const messages = [];
  for (const event of (await ask(call, request)).split('\n\n')) {
    const data = event.match(/^data: ?(.*)$/m)?.[1];
    const name = event.match(/^event: ?(.*)$/m)?.[1];
    if (name === 'error') {
      const error = JSON.parse(data ?? '{}');
      if (error.code === 'UNAVAILABLE') await whoAmI();
      throw new Refusal(500, error.code, error.message, error.detail);
    }
    if (data && !name) messages.push(JSON.parse(data));
  }
  return messages;
}

/** Asks who one is: null where nobody is signed in. */
export async function whoAmI() {
  try {
    const asked = Date.now();
    /** @type {Me} */
    const me = JSON.parse(await ask('me'));
    page.offset = Date.parse(me.now) - (asked + Date.now()) / 2;
    page.me = me;
    page.denied = '';
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    page.denied = [400, 403].includes(error.status) ? error.message : '';
  }
  page.draw();
  return page.me;
}

/** @param {string} code of a link that `drover web login` printed */
export const signIn = async (code) => void (await ask('sign-in', { code }));

export const signOut = async () => void (await ask('sign-out', {}));
