// Begins the page: who is there, which screen the address names, the frame around it, and its clock.
import { campaignScreen } from './campaign.js';
import { clusterScreen, clustersScreen } from './clusters.js';
import { h, patch } from './dom.js';
import { eventsScreen } from './events.js';
import { follow } from './follow.js';
import { hostScreen, hostsScreen } from './hosts.js';
import { leftoversScreen } from './leftovers.js';
import { logScreen } from './log.js';
import { nowScreen } from './now.js';
import { now, page, Refusal, signIn, signOut, whoAmI } from './page.js';
import { command, link } from './parts.js';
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
const HEARTBEAT = 20_000;

/** @type {Screen | undefined} */
let screen;
/** Ends the screen's stream; undefined while it has none. @type {(() => void) | undefined} */
let endFollow;
let refused = '';
let loaded = 0;
let heard = 0;
let waiting = 0;
let menuOpen = false;
/** Of a link that signs in: what stands behind its #, with the screen that it leads to: CODE/rollout/7f3c. */
let code = '';
/** Of the server, when this page began. @type {string | undefined} */
let version;

/** Asks for a screen's data; its stream begins where they end. @param {Screen} of */
async function load(of) {
  loaded = Number.POSITIVE_INFINITY; // no periodic refresh while this one runs
  try {
    await of.load();
    if (of !== screen) return;
    refused = '';
    const stream = of.follow?.();
    if (stream && !endFollow) {
      endFollow = follow(stream.call, stream.request, (message) => {
        stream.take(message);
        page.draw();
      });
    }
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    // What is shown already stays, and the frame says that it is old.
    if (of === screen && !page.lost) refused = error.message;
  } finally {
    if (of === screen) loaded = Date.now();
  }
  page.draw();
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
  const hash = location.hash.slice(1);
  endFollow?.();
  endFollow = undefined;
  menuOpen = false;
  screen = undefined;
  refused = '';
  const link = hash && !hash.startsWith('/') ? hash : '';
  if (link !== code) signing.refused = '';
  code = link;
  if (code || !page.me) return page.draw();
  // The server was upgraded since this page began.
  version ??= page.me.version;
  if (page.me.version !== version) return location.reload();
  const [name = '', ...parts] = partsOf(hash);
  screen = (SCREENS[name] ?? nowScreen)(...parts);
  scrollTo(0, 0);
  draw();
  // The keyboard and a screen reader go on at what is new.
  document.querySelector('main')?.focus({ preventScroll: true });
  return load(screen);
}

const signing = {
  busy: false,
  noCookie: false,
  refused: '',
  async start() {
    signing.busy = true;
    page.draw();
    try {
      const [secret = '', ...then] = code.split('/');
      await signIn(secret);
      history.replaceState(null, '', `#/${then.join('/')}`);
      signing.refused = '';
      signing.noCookie = !(await whoAmI()) && !page.lost && !page.denied;
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      signing.refused = error.message;
    }
    signing.busy = false;
    await open();
  },
};

/** Whether the address is that part of the menu, or one thing of it. @param {string} name */
const isAt = (name) => {
  const at = location.hash.split('/')[1] ?? '';
  return at ? name.startsWith(at === 'campaign' ? 'rollout' : at) : !name;
};

const frame = {
  // A button spends the link, as chat and mail programs open links by themselves.
  signIn: () =>
    h(
      'main.door',
      h('img', { src: 'icon.svg', alt: '', width: 40, height: 40 }),
      h('h1', 'Drover'),
      signing.refused
        ? [
            h('p.refused', { role: 'alert' }, badge('FAILED', signing.refused)),
            command('drover web login', 'Run this to get a new link:'),
          ]
        : [
            h('p', 'This sign-in link can be used once.'),
            h(
              'button',
              { class: 'first', disabled: signing.busy, onclick: signing.start },
              'Sign in',
            ),
          ],
    ),
  signedOut: () =>
    h(
      'main.door',
      h('img', { src: 'icon.svg', alt: '', width: 40, height: 40 }),
      h('h1', 'Drover'),
      signing.noCookie && h('p.refused', { role: 'alert' }, badge('FAILED', NO_COOKIE)),
      page.lost || page.denied
        ? h('p', { role: 'status' }, badge('FAILED', capitalized(page.lost || page.denied)))
        : command('drover web login', 'You are not signed in. Run this to get a sign-in link:'),
    ),
  old: () =>
    `${capitalized(page.lost)}. Showing data from ${moment(new Date(page.lostAt).toISOString(), now())}, ${roughly(now() - page.lostAt)} ago.`,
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
      h(
        'span.link',
        { role: 'status' },
        page.lost ? badge('disconnected', 'no connection') : badge('connected', 'live'),
      ),
    ),
};

async function leave() {
  await signOut();
  page.me = null;
  await open();
}

function draw() {
  waiting = 0;
  const { me } = page;
  const root = /** @type {Element} */ (document.getElementById('page'));
  document.title = [me && screen?.title(), 'Drover'].filter(Boolean).join(' · ');
  if (code || !me) return patch(root, [code ? frame.signIn() : frame.signedOut()]);
  return patch(root, [
    frame.top(me),
    page.lostAt > 0 && h('p.old', badge('disconnected', frame.old())),
    h(
      'main',
      { class: page.lostAt ? 'dimmed' : '', key: location.hash, tabindex: -1 },
      refused ? h('p.refused', { role: 'alert' }, badge('FAILED', refused)) : screen?.view(),
    ),
  ]);
}

/** Once a second: waits are counted on, the connection is felt for, and what has no stream is asked for again. */
function tick() {
  const time = Date.now();
  if (time - heard > (page.lost || !page.me ? HEARTBEAT / 5 : HEARTBEAT)) {
    heard = time;
    const before = page.me;
    whoAmI().then((me) => {
      if (me && !before && !code) open();
    });
  }
  // A hidden tab has no stream; its title stays true all the same.
  const again = document.hidden ? 60 : screen?.again;
  if (screen && again && time - loaded > again * 1000) load(screen);
  if (!document.hidden) page.draw();
}

page.draw = () => {
  if (!waiting) waiting = window.setTimeout(draw, 0);
};
page.reload = () => {
  if (screen) load(screen);
};
addEventListener('hashchange', open);
setInterval(tick, 1000);
heard = Date.now();
await whoAmI();
await open();
