// What can be done now: buttons for what the controller and one's role allow, commands for the rest. Each button asks first.
import { h, patch } from './dom.js';
import { call, may, page, Refusal } from './page.js';
import { command, folded, link } from './parts.js';
import { badge } from './signs.js';
import { capitalized, word } from './words.js';

/**
 * `text` says what follows; `act` does it, and gets what was written into the field that `reason` names.
 * Without `act`, the dialog offers `command` to copy. `confirmation` changes with the consequences.
 * @typedef {{title: string, text: import('./dom.js').Content, button: string, command?: string, reason?: string,
 *   confirmation?: string, danger?: boolean, act?: (reason: string) => Promise<void>}} Question
 * @typedef {{box: HTMLDialogElement, question: Question, refused: string, busy: boolean, changedAt: number}} Dialog
 */

/** Milliseconds after a change, so that no click confirms what nobody has read. */
const READING_TIME = 2000;
const CHANGED = 'The consequences have changed since you opened this. Read them again.';

/** @type {Dialog | undefined} */
let dialog;
/** The questions of the view that is being drawn. @type {Question[]} */
let offered = [];

/** A view's click handler: asks in a dialog, which follows the question in later views. @param {Question} question */
export function asks(question) {
  offered.push(question);
  return () => {
    dialog?.box.remove();
    const box = document.body.appendChild(document.createElement('dialog'));
    box.setAttribute('aria-labelledby', 'question');
    dialog = { box, question, refused: '', busy: false, changedAt: 0 };
    drawDialog(dialog, true);
    box.showModal();
  };
}

export const closeQuestion = () => dialog?.box.close();

/** To be called after each view. */
export function drawQuestion() {
  const shown = dialog?.question;
  const newest = offered.find((one) => one.title === shown?.title && one.command === shown.command);
  offered = [];
  if (!dialog?.box.open || dialog.busy) return;
  if (newest && newest.confirmation !== shown?.confirmation) dialog.changedAt = Date.now();
  dialog.question = newest ?? dialog.question;
  drawDialog(dialog, Boolean(newest));
}

/** @param {Dialog} open @param {boolean} possible */
function drawDialog(open, possible) {
  const { box, question, changedAt } = open;
  const act = async (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    [open.refused, open.busy] = ['', true];
    drawDialog(open, true);
    try {
      await question.act?.(box.querySelector('input')?.value ?? '');
      box.close();
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      open.refused = error.status
        ? [error.message, ...(error.detail.changes ?? [])].join('\n')
        : 'No answer has come, so it is not known whether this was done.';
    }
    open.busy = false;
    page.reload();
  };
  // A request that is under way cannot be called back.
  box.setAttribute('closedby', open.busy ? 'none' : 'closerequest');
  const acts = possible && question.act;
  const disabled = open.busy || Date.now() - changedAt < READING_TIME;
  const warning = open.refused || (possible && changedAt > 0 && CHANGED);
  patch(box, [
    h(
      'form',
      { method: 'dialog', onsubmit: act },
      h('h2', { id: 'question' }, question.title),
      h('p.effect', possible ? question.text : 'This action is no longer available.'),
      acts &&
        question.reason &&
        h(
          'label',
          question.reason,
          h('input', { type: 'text', maxlength: 200, autocomplete: 'off' }),
        ),
      possible &&
        question.command &&
        (acts
          ? h('p.dim', 'Equivalent command: ', h('code', question.command))
          : command(question.command, 'The web UI cannot do this. Run it in a terminal:')),
      open.busy && h('p', { role: 'status' }, 'The request was sent, and cannot be canceled.'),
      h('div', { role: 'alert' }, warning && h('p.refused', badge('FAILED', warning))),
      h(
        'div.answers',
        h(
          'button',
          { type: 'button', autofocus: true, disabled: open.busy, onclick: closeQuestion },
          acts ? 'Cancel' : 'Close',
        ),
        acts &&
          h(
            'button',
            { type: 'submit', class: question.danger ? 'danger' : 'first', disabled },
            question.button,
          ),
      ),
    ),
  ]);
}

/** @param {Api.Action} action */
const isAbort = (action) => action.kind === 'ACTION_KIND_ABORT';

/** @param {Api.Action} action */
const isApproval = (action) => action.kind === 'ACTION_KIND_APPROVE';

/** "Resume os-2". @param {Api.Action} action */
function labelOf(action) {
  const kind = word('ActionKind', action.kind).toLowerCase();
  const { retry, now, wave } = optionsOf(action);
  return capitalized(
    [retry ? 'retry' : kind, action.member, now && 'now', wave && `wave ${wave}`]
      .filter(Boolean)
      .join(' '),
  );
}

/** The request fields that the action's command has as flags. @param {Api.Action} action */
function optionsOf({ command }) {
  const words = command.split(' ');
  return {
    retry: words.includes('--retry') || undefined,
    now: words.includes('--now') || undefined,
    wave: words.includes('--wave') ? Number(words[words.indexOf('--wave') + 1]) : undefined,
  };
}

/** @param {string} id of a rollout or a campaign @param {Api.Action} action @param {string} reason */
function requestOf(id, action, reason) {
  const { kind, member, confirmation } = action;
  const common = { id, confirmation, ...(kind === 'ACTION_KIND_ABORT' && { reason }) };
  if (action.call !== 'CampaignService/AskCampaign')
    return { ...common, ...(kind === 'ACTION_KIND_SKIP' && { skip: member }) };
  const request = `CAMPAIGN_REQUEST_${word('ActionKind', kind)}`;
  return { ...common, request, cluster: member || undefined, ...optionsOf(action) };
}

/** Skip and Approve for one cluster of a campaign. @param {string} id @param {Api.Action[]} actions */
export function rowButtons(id, actions) {
  const possible = actions.filter((action) => may(action.call));
  return (
    possible.length > 0 &&
    h(
      'div.row-actions',
      possible.map((action) =>
        h(
          'button.small',
          {
            key: action.kind,
            'aria-label': labelOf(action),
            onclick: put(id, `campaign ${id}`, action),
          },
          labelOf({ ...action, member: '' }),
        ),
      ),
    )
  );
}

/** The first action is the recommended one. @param {Api.Action[]} actions */
export const recommendsRollback = (actions) => actions[0]?.kind === 'ACTION_KIND_ROLL_BACK';

/**
 * @param {string} id
 * @param {string} name what is steered, for the question
 * @param {Api.Action[]} actions
 * @param {boolean} awaited whether it stands still until one of them is done; the first is the most likely
 */
export function buttons(id, name, actions, awaited) {
  const possible = actions.filter((action) => action.call && may(action.call));
  const primary =
    possible.find(isApproval) ?? (awaited && !recommendsRollback(actions) && possible[0]);
  return (
    possible.length > 0 &&
    h(
      'div.actions.told',
      { role: 'group', 'aria-label': 'What you can do now' },
      possible.map((action) => [
        h(
          'button',
          {
            key: labelOf(action),
            class: isAbort(action) ? 'danger' : action === primary && 'first',
            onclick: put(id, name, action),
          },
          labelOf(action),
        ),
        h('span', { key: labelOf(action) }, action.text),
      ]),
    )
  );
}

/** The controller gives all actions to every item of a rollout or campaign. @param {Api.AttentionItem} item */
export function approveButton({
  kind,
  actions,
  next_steps,
  rollout_id,
  campaign_id,
  clusters: [cluster = ''],
}) {
  const action = kind.endsWith('_APPROVAL') && [...next_steps, ...actions].find(isApproval);
  if (!action || !may(action.call)) return '';
  const name = rollout_id ? cluster : `campaign ${campaign_id}`;
  return h(
    'button.small.first',
    { onclick: put(rollout_id || campaign_id, name, action) },
    labelOf(action),
  );
}

/** @param {string} id @param {string} name @param {Api.Action} action @param {string} [label] */
function put(id, name, action, label = labelOf(action)) {
  return asks({
    title: `${label}: ${name}`,
    text: action.text,
    button: label,
    command: action.command,
    confirmation: action.confirmation,
    danger: isAbort(action),
    reason: isAbort(action) ? 'Reason (saved in the event log)' : undefined,
    act: async (reason) => {
      await call(/** @type {keyof Api.Calls} */ (action.call), requestOf(id, action, reason));
    },
  });
}

/** "Roll back"; empty for a step that only its text explains. @param {Api.Action} step */
export function stepLabel({ purpose }) {
  if (!purpose || purpose === 'ACTION_PURPOSE_UNSPECIFIED') return '';
  if (purpose === 'ACTION_PURPOSE_CONTINUE') return 'Resume';
  return capitalized(word('ActionPurpose', purpose).toLowerCase());
}

/** @param {Api.Action} step */
const stepText = (step) => (step.cost && stepLabel(step) ? `It ${step.cost}.` : step.text);

/** The commands that continue and roll back, as the CLI prints them. @param {Api.Action[]} steps */
export const nextSteps = (steps) =>
  steps.map((step) =>
    command(step.command, [stepLabel(step) && h('strong', `${stepLabel(step)}: `), stepText(step)]),
  );

/** A button for each next step of a paused rollout, in the controller's order. @param {Api.Rollout} rollout */
export const stepButtons = ({ id, cluster, next_steps, actions, holds }) =>
  h(
    'div.actions.told',
    { role: 'group', 'aria-label': 'Next steps' },
    next_steps.map((step, i) => {
      const action = [step, ...actions].find((one) => one.call && one.purpose === step.purpose);
      const continues = !action && step.purpose === 'ACTION_PURPOSE_CONTINUE';
      const campaign = continues && holds.find((hold) => hold.campaign)?.campaign;
      const button = campaign ? 'Open the campaign' : stepLabel(step);
      const question = {
        title: `${button}: ${cluster}`,
        text: step.text,
        button,
        command: step.command,
      };
      const asking = action ? put(id, cluster, action, button) : asks(question);
      const onclick = campaign ? () => location.assign(link('campaign', campaign)) : asking;
      const look = isAbort(step) ? 'danger' : i === 0 && 'first';
      return [
        h('button', { key: button, class: look, onclick }, button),
        command(step.command, stepText(step)),
      ];
    }),
  );

/** What is typed, as the page has no button for it; and that one's role is not enough for the rest. @param {Api.Action[]} actions */
export function commands(actions) {
  const refused = actions.some((action) => action.call && !may(action.call));
  const typed = actions.filter((action) => !action.call && action.command);
  const looks = typed.filter((action) => action.kind === 'ACTION_KIND_OTHER');
  return [
    refused &&
      h('p.dim', `Your role (${word('Role', page.me?.role ?? '').toLowerCase()}) is read-only.`),
    typed
      .filter((action) => action.kind !== 'ACTION_KIND_OTHER')
      .map((action) => command(action.command, action.text)),
    looks.length > 0 &&
      folded(
        'Related commands',
        looks.map((action) => command(action.command, action.text)),
      ),
  ];
}
