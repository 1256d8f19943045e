// Builds and updates elements. Text only ever becomes a text node or an attribute's value.

// Controls, and characters that are invisible or change the direction of the text around them.
const HIDDEN = /((?![\n\t])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}])/u;

function appendText(parent, text) {
  text.split(HIDDEN).forEach((part, i) => {
    if (i % 2 === 0) {
      if (part !== "") parent.append(part);
      return;
    }
    const code = part.codePointAt(0).toString(16).toUpperCase().padStart(4, "0");
    parent.append(el("span", { class: "code-point" }, `U+${code}`));
  });
}

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== false) {
      element.setAttribute(name, value === true ? "" : value);
    }
  }
  for (const child of children.flat(Infinity)) {
    if (child instanceof Node) element.append(child);
    else if (child !== undefined && child !== null && child !== false) {
      appendText(element, String(child));
    }
  }
  return element;
}

// Children may be nodes, texts, numbers and arrays of them. undefined, null and false are left out.
export function el(tag, attributes = {}, ...children) {
  return fill(document.createElement(tag), attributes, children);
}

export function svg(tag, attributes = {}, ...children) {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

function patchAttributes(old, fresh) {
  const isOurs = (name) => name !== "open"; // the user opens and closes <details>
  for (const name of old.getAttributeNames().filter(isOurs)) {
    if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const name of fresh.getAttributeNames().filter(isOurs)) {
    const value = fresh.getAttribute(name);
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
}

function isSameKind(old, fresh) {
  return old.nodeName === fresh.nodeName && old.dataset?.key === fresh.dataset?.key;
}

// Changes only what differs, so that a live update keeps the selection, the focus and what is open.
// Elements with a data-key are recognised when they have moved up.
function patchChildren(parent, children) {
  let old = parent.firstChild;
  for (const fresh of children) {
    let match = old;
    while (match && fresh.dataset?.key !== undefined && !isSameKind(match, fresh)) {
      match = match.nextSibling;
    }
    if (!match || !isSameKind(match, fresh)) {
      parent.insertBefore(fresh, old);
      continue;
    }
    while (old !== match) old = removeAndNext(old);
    if (old instanceof Text) {
      if (old.data !== fresh.data) old.data = fresh.data;
    } else {
      patchAttributes(old, fresh);
      patchChildren(old, [...fresh.childNodes]);
    }
    old = old.nextSibling;
  }
  while (old) old = removeAndNext(old);
}

function removeAndNext(node) {
  const next = node.nextSibling;
  node.remove();
  return next;
}

export function show(parent, ...children) {
  patchChildren(parent, [...el("div", {}, children).childNodes]);
}
