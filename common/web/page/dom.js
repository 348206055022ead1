// Elements from plain descriptions. A view returns what the page should show, and Patch() changes
// only what differs, so that focus, selection and scroll positions survive each refresh.
'use strict';

// Describes an element. Properties: attributes; `on…` handlers; `style`, an object; `key`, which
// identifies the element among its siblings; `draw`, called with the element after each refresh;
// `keep`, if other code manages its children.
function h(tag, props, ...children) {
  const shown = children.flat(Infinity).filter(child => child != null && child !== false);
  return {tag, props: props || {}, children: shown};
}

// Job names, keys and log lines may contain characters that reorder or hide the text around them.
function Visible(text) {
  return String(text).replace(
      /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/g,
      c => '\\u' + c.charCodeAt(0).toString(16).padStart(4, '0'));
}

function SetProperty(node, name, value) {
  if (name === 'key' || name === 'draw' || name === 'keep' || name === 'value') return;
  if (name.startsWith('on')) node[name] = value ?? null;
  else if (name === 'style') Object.assign(node.style, value);  // the CSP forbids the attribute
  else if (value == null || value === false) node.removeAttribute(name);
  else node.setAttribute(name, value === true ? '' : Visible(value));
}

function Create(wanted, parent) {
  if (!wanted.tag) return document.createTextNode('');
  const node = wanted.tag === 'svg' || parent instanceof SVGElement
      ? document.createElementNS('http://www.w3.org/2000/svg', wanted.tag)
      : document.createElement(wanted.tag);
  node.wasProps = {};
  node.key = wanted.props.key;
  return node;
}

function Fits(node, wanted) {
  if (!wanted.tag) return node.nodeType === Node.TEXT_NODE;
  // Nodes of the HTML file itself have no properties here.
  return node.localName === wanted.tag && node.wasProps && node.key === wanted.props.key;
}

function PatchNode(node, wanted) {
  if (!wanted.tag) {
    const text = Visible(wanted);
    if (node.data !== text) node.data = text;
    return;
  }
  const was = node.wasProps, now = wanted.props;
  for (const name in was) if (!(name in now)) SetProperty(node, name, null);
  for (const name in now) if (was[name] !== now[name]) SetProperty(node, name, now[name]);
  node.wasProps = now;
  if (!now.keep) Patch(node, wanted.children);
  // What the user has typed stays until the page itself wants another value.
  if ('value' in now && was.value !== now.value) node.value = now.value;
  if (now.draw) now.draw(node);
}

// Makes the children of `parent` equal to the descriptions in `wanted`.
function Patch(parent, wanted) {
  const keys = new Set(wanted.map(child => child.props?.key));
  const keyed = new Map();
  for (const node of [...parent.childNodes]) {
    if (node.key === undefined) continue;
    // Removed first: moving the others up instead would take the focus from them.
    if (keys.has(node.key)) keyed.set(node.key, node);
    else node.remove();
  }
  let next = parent.firstChild;
  for (const child of wanted) {
    let node = keyed.get(child.props?.key) || next;
    if (!node || !Fits(node, child)) node = Create(child, parent);
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
    PatchNode(node, child);
  }
  while (next) {
    const gone = next;
    next = next.nextSibling;
    gone.remove();
  }
}
