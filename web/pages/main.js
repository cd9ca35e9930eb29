// Begins the page: who is there, which screen the address names, the frame around it, and its clock.
import { closeQuestion, drawQuestion } from './ask.js';
import { campaignScreen } from './campaign.js';
import { clusterScreen, clustersScreen } from './clusters.js';
import { h, patch } from './dom.js';
import { eventsScreen } from './events.js';
import { hostScreen, hostsScreen } from './hosts.js';
import { leftoversScreen } from './leftovers.js';
import { logScreen } from './log.js';
import { nowScreen } from './now.js';
import { ageOf, LIVE, now, page, Refusal, signIn, signOut, whoAmI } from './page.js';
import { command, link, screenAddress } from './parts.js';
import { planScreen } from './plan.js';
import { rolloutScreen } from './rollout.js';
import { rolloutsScreen } from './rollouts.js';
import { badge, icon } from './signs.js';
import { capitalized, moment, roughly, word } from './words.js';

/** @typedef {import('./page.js').Screen} Screen */

/** By the first word of the address: "#/rollout/7f3c9a1e". @type {Record<string, (...parts: string[]) => Screen>} */
const SCREENS = {
  '': nowScreen,
  hosts: hostsScreen,
  host: hostScreen,
  clusters: clustersScreen,
  cluster: clusterScreen,
  rollouts: rolloutsScreen,
  rollout: rolloutScreen,
  campaign: campaignScreen,
  plan: planScreen,
  log: logScreen,
  events: eventsScreen,
  leftovers: leftoversScreen,
};
const MENU = [
  ['', 'Overview'],
  ['clusters', 'Clusters'],
  ['hosts', 'Hosts'],
  ['rollouts', 'Rollouts'],
  ['events', 'Events'],
  ['leftovers', 'Backups'],
];
const NO_COOKIE =
  'The link was accepted, but your browser did not keep the session cookie. Use HTTPS and allow cookies for this site. Over plain HTTP, only localhost addresses work, and Safari may reject those too.';
// Milliseconds.
const INTERVAL = 1000;
const WARNING_AGE = 10_000;

/** @type {Screen | undefined} */
let screen;
/** Counts the opened addresses. */
let visit = 0;
let refused = '';
let signOutProblem = '';
/** When the screen's data were requested; 0 before it has any. */
let asOf = 0;
let loading = false;
let nextLoad = 0;
let waiting = 0;
let menuOpen = false;
/** Of a link that signs in: what stands behind its #, with the screen that it leads to: CODE/rollout/7f3c. */
let code = '';
/** Of the server, when this page began. @type {string | undefined} */
let version;

/** @param {number} ms */
function loadAfter(ms) {
  clearTimeout(nextLoad);
  nextLoad = window.setTimeout(load, ms);
  page.draw();
}

/** Asks who is there, and for the screen's data. Each call schedules the next one. */
async function load() {
  if (loading || code) return;
  const [began, current] = [Date.now(), visit];
  loading = true;
  try {
    if ((await whoAmI()) && !page.lost && current === visit) {
      await (screen ? screen.load() : open());
      if (current === visit) [refused, asOf] = ['', began];
      setTimeout(page.draw, began + LIVE - Date.now());
    }
  } catch (error) {
    // What is shown stays, and the frame says how old it is.
    if (!(error instanceof Refusal)) reportError(error);
    else if (current === visit && !page.lost) refused = error.message;
  }
  if (current !== visit) return;
  loading = false;
  // A slow controller gets as long a pause as it has worked. A hidden tab only keeps its title true.
  const took = Math.min(Date.now() - began, WARNING_AGE);
  loadAfter(Math.max(took, INTERVAL * (document.hidden ? 60 : page.me ? 1 : 4) - took));
}

/** Of "/host/h%201" what stands behind the first /. @param {string} address */
function partsOf(address) {
  try {
    return address.split('/').slice(1).map(decodeURIComponent);
  } catch {
    return []; // a broken address is none
  }
}

/** Opens the screen that the address names. */
async function open() {
  const hash = screenAddress().slice(1);
  closeQuestion();
  visit++;
  [screen, menuOpen, loading, asOf, refused, signOutProblem] = [undefined, false, false, 0, '', ''];
  const link = hash && !hash.startsWith('/') ? hash : '';
  if (link !== code) [signing.refused, signing.spent] = ['', false];
  code = link;
  if (!code && !page.me) sessionStorage.setItem('wanted', hash.slice(1));
  if (code || !page.me) return loadAfter(4 * INTERVAL);
  // The server was upgraded since this page began.
  version ??= page.me.version;
  if (page.me.version !== version) return location.reload();
  const [name = '', ...parts] = partsOf(hash);
  screen = ((Object.hasOwn(SCREENS, name) && SCREENS[name]) || nowScreen)(...parts);
  scrollTo(0, 0);
  draw();
  // The keyboard and a screen reader go on at what is new.
  document.querySelector('main')?.focus({ preventScroll: true });
  const top = history.state?.top;
  await load();
  if (!top) return;
  draw();
  scrollTo(0, top);
}

const signing = {
  busy: false,
  noCookie: false,
  refused: '',
  /** Whether the server has refused the link, rather than failed to check it. */
  spent: false,
  async start() {
    signing.busy = true;
    page.draw();
    try {
      const [secret = '', ...then] = code.split('/');
      await signIn(secret);
      history.replaceState(
        null,
        '',
        `#/${then.join('/') || sessionStorage.getItem('wanted') || ''}`,
      );
      sessionStorage.removeItem('wanted');
      signing.refused = '';
      signing.noCookie = !(await whoAmI()) && !page.lost && !page.denied;
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      signing.refused = error.message;
      signing.spent = error.status >= 400 && error.status < 429;
    }
    signing.busy = false;
    await open();
  },
};

/** Whether the address is that part of the menu, or one thing of it. @param {string} name */
const isAt = (name) => {
  const at = screenAddress().split('/')[1] ?? '';
  return at ? name.startsWith(at === 'campaign' ? 'rollout' : at) : !name;
};

/** @param {string} text */
const refusal = (text) => text && h('p.refused', { role: 'alert' }, badge('FAILED', text));

const frame = {
  // A button spends the link, as chat and mail programs open links by themselves.
  signIn: () =>
    h(
      'main.door',
      h('img', { src: 'icon.svg', alt: '', width: 40, height: 40 }),
      h('h1', 'Drover'),
      refusal(signing.refused),
      signing.spent
        ? command('drover web login', 'Run this to get a new link:')
        : [
            h('p', 'This sign-in link can be used once.'),
            h(
              'button',
              { class: 'first', disabled: signing.busy, onclick: signing.start },
              'Sign in',
            ),
          ],
      page.me &&
        h(
          'p',
          h(
            'a',
            { href: `#/${code.split('/').slice(1).join('/')}` },
            `Continue as ${page.me.name}`,
          ),
        ),
    ),
  signedOut: () =>
    h(
      'main.door',
      h('img', { src: 'icon.svg', alt: '', width: 40, height: 40 }),
      h('h1', 'Drover'),
      refusal(signing.noCookie ? NO_COOKIE : signOutProblem),
      page.lost || page.denied
        ? h('p', { role: 'status' }, badge('FAILED', capitalized(page.lost || page.denied)))
        : command('drover web login', 'You are not signed in. Run this to get a sign-in link:'),
    ),
  age() {
    if (page.lost) return badge('disconnected', 'no connection');
    if (!asOf) return !refused && badge('PENDING', 'loading');
    return ageOf(asOf) ? badge('WARN', `${ageOf(asOf)} old`) : badge('connected', 'live');
  },
  old: () => [
    h(
      'span',
      { role: 'status' },
      `${capitalized(page.lost || 'this screen is not being updated')}. `,
    ),
    asOf > 0 &&
      `Showing data from ${moment(new Date(asOf + page.offset).toISOString(), now())}, ${roughly(Date.now() - asOf)} ago.`,
  ],
  /** @param {import('./page.js').Me} me */
  top: (me) =>
    h(
      'header.top',
      h('a.brand', { href: link('') }, 'Drover', h('span', me.fleet)),
      h(
        'button',
        {
          class: 'plain open',
          'aria-expanded': String(menuOpen),
          'aria-controls': 'menu',
          'aria-label': 'Menu',
          onclick: () => {
            menuOpen = !menuOpen;
            page.draw();
          },
        },
        icon('menu'),
      ),
      h(
        'nav',
        { id: 'menu', class: menuOpen ? 'shown' : '' },
        MENU.map(([name = '', text]) =>
          h('a', { href: link(name), 'aria-current': isAt(name) && 'page' }, text),
        ),
        h(
          'span.who',
          h('span', `${me.name}, ${word('Role', me.role).toLowerCase()}`),
          h('button', { class: 'plain', onclick: leave }, 'Sign out'),
        ),
      ),
      h('span.link', frame.age()),
    ),
};

async function leave() {
  try {
    await signOut();
    page.me = null;
    await open();
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    signOutProblem = `Signing out has failed: ${error.message}.`;
    page.draw();
  }
}

function draw() {
  waiting = 0;
  const { me } = page;
  const root = /** @type {Element} */ (document.getElementById('page'));
  document.title = [me && screen?.title(), 'Drover'].filter(Boolean).join(' · ');
  const isOld = page.lost || (asOf > 0 && Date.now() - asOf > WARNING_AGE);
  patch(
    root,
    code || !me
      ? [code ? frame.signIn() : frame.signedOut()]
      : [
          frame.top(me),
          isOld && h('p.old', badge('disconnected', frame.old())),
          refusal(signOutProblem),
          h(
            'main',
            { class: isOld ? 'dimmed' : '', key: String(visit), tabindex: -1 },
            refusal(refused),
            screen?.view(),
          ),
        ],
  );
  drawQuestion();
}

page.draw = () => {
  if (!waiting) waiting = window.setTimeout(draw, 0);
};
page.reload = load;
addEventListener('hashchange', open);
// The Back button restores this scroll position.
addEventListener('click', () => history.replaceState({ top: scrollY }, ''), true);
document.addEventListener('visibilitychange', () => loadAfter(0));
// Waits and ages are counted on.
setInterval(() => document.hidden || page.draw(), INTERVAL / 2);
await whoAmI();
await open();
