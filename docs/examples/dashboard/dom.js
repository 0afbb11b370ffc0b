// Helpers for the page. Anyone can choose a name, a label or a reason, so the page never uses innerHTML.
export const byId = (id) => document.getElementById(id);

/** Creates an element. A string among the children becomes text, never HTML. */
export function element(tag, properties, ...children) {
  const created = Object.assign(document.createElement(tag), properties);
  created.append(...children);
  return created;
}

export const button = (text, onclick) => element('button', { type: 'button', onclick }, text);

export const describeError = ({ message, hint }) => (hint ? `${message}\nHint: ${hint}` : message);
