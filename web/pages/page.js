// What all screens share: who looks, the controller's clock, whether the connection holds, and the calls.
import { roughly } from './words.js';

/** @typedef {{name: string, role: Api.Role, fleet: string, now: string, calls: string[], version: string}} Me */
/** @typedef {import('./dom.js').Content} Content */
/**
 * One screen. `load` asks the controller for what it shows. It is called about once a second, and never twice at a time.
 * @typedef {{title: () => string, view: () => Content, load: () => Promise<void>}} Screen
 */

export const page = {
  /** Nobody is signed in: null. @type {Me | null} */
  me: null,
  /** The controller's clock less the browser's, in milliseconds. */
  offset: 0,
  /** What is wrong with the connection. */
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

/** Milliseconds for which data count as live. */
export const LIVE = 2000;

/** The age of data that were requested at that time of the browser's; empty while they are live. @param {number} asOf */
export const ageOf = (asOf) => (Date.now() - asOf < LIVE ? '' : roughly(Date.now() - asOf));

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
    const signal = AbortSignal.timeout(path === 'me' || path === 'sign-out' ? 15_000 : 130_000);
    answer = await fetch(`api/v1/${path}`, { signal, ...options });
    text = await answer.text();
  } catch {
    page.lost = 'drover-web is unreachable';
    throw new Refusal(0, '', page.lost);
  }
  if (answer.ok) {
    if (path === 'me') page.lost = '';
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
    page.lost = answer.status >= 500 || (page.me && answer.status === 403) ? message : '';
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
