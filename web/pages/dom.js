// Elements are described by h() and brought into the document by patch(), which changes what differs and leaves the rest:
// focus, a marked line and a screen reader's place survive. Text only ever becomes text nodes.

/** @typedef {string | number | boolean | null | undefined | Piece} Single */
/** @typedef {Single | Content[]} Content */
/** @typedef {Record<string, any> & {key?: string}} Props */
/** @typedef {{tag: string, props: Props, children: Content[]}} Piece */

const SVG = new Set(['svg', 'path', 'rect', 'circle']);

/** @type {WeakMap<Node, {name: string, props: Props}>} */
const made = new WeakMap();

/**
 * h('p.dim', { title: 'x' }, 'text', h('b', 'more')): the props may be left out. They are attributes, or functions for
 * events ("onclick"). `key` names an element among its siblings where its place may change; a name such as `--fill`
 * sets that custom property.
 * @param {string} name
 * @param {Props | Content} [first]
 * @param {...Content} more
 * @returns {Piece}
 */
export function h(name, first, ...more) {
  const [tag = '', ...classes] = name.split('.');
  const named = classes.length > 0 && { class: classes.join(' ') };
  if (typeof first === 'object' && first && !Array.isArray(first) && !('children' in first)) {
    return { tag, props: { ...named, ...first }, children: more };
  }
  return { tag, props: { ...named }, children: [/** @type {Content} */ (first), ...more] };
}

/**
 * Makes the children of `parent` what `contents` describes.
 * @param {Element} parent
 * @param {Content[]} contents
 */
export function patch(parent, contents) {
  /** @type {any[]} */
  const all = contents;
  /** @type {(string | number | Piece)[]} */
  const wanted = all
    .flat(Number.POSITIVE_INFINITY)
    .filter((one) => one === 0 || (one && one !== true));
  /** @type {Map<string, ChildNode>} */
  const before = new Map();
  for (const node of parent.childNodes) before.set(made.get(node)?.name ?? '', node);
  /** @type {Map<string, number>} */
  const counts = new Map();
  const nodes = wanted.map((one) => {
    const kind = typeof one === 'object' ? `${one.tag} ${one.props.key ?? ''}` : '#text';
    const nth = counts.get(kind) ?? 0;
    counts.set(kind, nth + 1);
    const name = `${kind} ${nth}`;
    const node = before.get(name) ?? create(one);
    before.delete(name);
    if (typeof one === 'object') {
      setProps(/** @type {HTMLElement} */ (node), one.props, made.get(node)?.props ?? {});
      patch(/** @type {Element} */ (node), one.children);
    } else if (node.nodeValue !== String(one)) {
      node.nodeValue = String(one);
    }
    made.set(node, { name, props: typeof one === 'object' ? one.props : {} });
    return node;
  });
  for (const node of before.values()) node.remove();
  let at = parent.firstChild;
  for (const node of nodes) {
    if (node === at) at = at.nextSibling;
    else parent.insertBefore(node, at);
  }
}

/**
 * @param {string | number | Piece} one
 * @returns {ChildNode}
 */
function create(one) {
  if (typeof one !== 'object') return document.createTextNode(String(one));
  if (SVG.has(one.tag)) return document.createElementNS('http://www.w3.org/2000/svg', one.tag);
  return document.createElement(one.tag);
}

/**
 * What a person has changed since, a field's text or an opened part, stays.
 * @param {HTMLElement} node
 * @param {Props} props
 * @param {Props} before
 */
function setProps(node, props, before) {
  for (const name of new Set([...Object.keys(before), ...Object.keys(props)])) {
    const value = props[name];
    if (name === 'key' || value === before[name]) continue;
    if (name.startsWith('on')) {
      /** @type {any} */ (node)[name] = value ?? null;
    } else if (name.startsWith('--')) {
      node.style.setProperty(name, String(value));
    } else if (value === undefined || value === null || value === false) {
      node.removeAttribute(name);
    } else {
      node.setAttribute(name, value === true ? '' : String(value));
    }
  }
}
