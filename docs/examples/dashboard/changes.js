// Makes a change in two steps: a dry run shows its warnings or its refusal, and the user then confirms.
import { button, byId, describeError, element } from './dom.js';

const stepFields = 'text command ask mutation { name input }';
const findingFields = `title message nextSteps { ${stepFields} } subjects { nextStep { ${stepFields} } }`;

/** Every mutation takes one input that is named after it, so one document serves them all. */
const toDocument = (name) => `mutation ($input: ${name[0].toUpperCase()}${name.slice(1)}Input!) {
  operation: ${name}(input: $input) {
    id state summary
    failure { code ${findingFields} }
    warnings { ${findingFields} }
  }
}`;

/** A step with a mutation gets a button, unless the user has to ask somebody else to run it. */
function renderStep(skep, { text, command, ask, mutation }) {
  if (mutation && !ask)
    return element(
      'li',
      {},
      button(text, () => reviewChange(skep, text, mutation)),
    );
  return element('li', {}, ask ? `${text} (ask ${ask})` : text, element('code', {}, command ?? ''));
}

function renderFinding(skep, level, { title, message, nextSteps, subjects }) {
  // A finding about several services has a step for each of them.
  const allSteps = [...subjects.flatMap(({ nextStep }) => nextStep ?? []), ...nextSteps];
  const steps = [...new Map(allSteps.map((step) => [step.text, step])).values()];
  // `message` repeats the steps as text, and `title` leaves them out.
  const text = element(
    'p',
    { className: level.toLowerCase() },
    `${level}: ${steps.length > 0 ? title : message}`,
  );
  return element('div', {}, text, element('ul', {}, ...steps.map((step) => renderStep(skep, step))));
}

/** A refusal already explains the risk, so the warnings are shown once the change is possible. */
const renderOperation = (skep, { summary, failure, warnings }) => [
  element('p', {}, `Skep ${summary}.`),
  ...(failure
    ? [renderFinding(skep, 'Error', failure)]
    : warnings.map((warning) => renderFinding(skep, 'Warning', warning))),
];

async function applyChange(skep, title, { name, input }) {
  const entry = element('div', {}, `${title}: running. Skep’s console shows whether it waits for you.`);
  byId('operations').prepend(entry);
  try {
    // `perform` waits until the operation has ended, and throws unless it succeeded.
    const { operation } = await skep.perform(toDocument(name), { input });
    entry.replaceChildren(`Done: ${operation.summary}`);
  } catch (error) {
    const operation = error.data?.operation;
    if (operation?.failure) entry.replaceChildren(...renderOperation(skep, operation));
    else entry.replaceChildren(element('p', { className: 'error' }, `${title}: ${describeError(error)}`));
  }
}

let latestReview = null;

export async function reviewChange(skep, title, mutation) {
  const { name, input } = mutation;
  latestReview = mutation;
  byId('review-title').textContent = title;
  byId('findings').replaceChildren('Checking…');
  byId('confirm').hidden = true;
  byId('review').showModal();
  const { operation, error } = await skep
    .request(toDocument(name), { input: { ...input, dryRun: true } })
    .catch((error) => ({ error }));
  // A slow response must not appear under the title of a later change.
  if (latestReview !== mutation) return;
  if (error) return byId('findings').replaceChildren(describeError(error));
  byId('findings').replaceChildren(...renderOperation(skep, operation));
  // A refused change is not a GraphQL error, but an operation with a failure.
  byId('confirm').hidden = operation.state !== 'SUCCEEDED';
  byId('confirm').reset();
  byId('confirm').onsubmit = () =>
    applyChange(skep, title, { name, input: { ...input, reason: byId('reason').value.trim() || null } });
}
