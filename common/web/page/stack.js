// Shows the stack trace of a failure: the user's frames first, then the whole stack, collapsed.
'use strict';

/**
 * @typedef {object} Frame
 * @property {string} name The function.
 * @property {string} place A file and line, or a library.
 * @property {'user'|'engine'|'library'} owner
 * @property {string=} source The line of code, if it is known.
 */

const kSystemLibrary = /^(lib(c|m|stdc\+\+|gcc_s|pthread|dl|[almt]san|ubsan)\.so|ld-linux|\[|0x)/;

/**
 * @param {string} text Such as "Parse(int) at job.cc:4 (job.so)" or "libc.so.6+0x27249".
 * @returns {Frame & {isAdapter: boolean}}
 */
function NativeFrame(text) {
  const [, call, module = ''] = /^(.*?)(?: \(([^()]+)\))?$/s.exec(text);
  const [, name, line] = /^(.*?)(?: at (\S+:\d+))?$/s.exec(call);
  // The qualified name alone: a user's function can have the SDK's types as parameters.
  const head = name.split(/[(<]/)[0].split(' ').at(-1);
  // A user's function may be inlined into an SDK function. The frame then names a user's file.
  const isAdapter = head.startsWith('mr::detail::') && !/\.(cc|cpp|cxx):\d+$/.test(line ?? '');
  const isEngine = isAdapter || module === 'mrtask' || /^mrtask\+/.test(name);
  const isLibrary = kSystemLibrary.test(module || name) || /^(std|__gnu_cxx)::/.test(head);
  return {name, place: line ?? module, isAdapter,
          owner: isEngine ? 'engine' : isLibrary ? 'library' : 'user'};
}

/**
 * @param {string[]} stack Innermost first.
 * @returns {Frame[]}
 */
function NativeFrames(stack) {
  const frames = stack.map(NativeFrame);
  // Without line numbers, an inlined user function appears only as the innermost SDK frame.
  const inlined = frames.find(frame => frame.isAdapter);
  if (inlined && !inlined.place.includes(':') && !frames.some(frame => frame.owner === 'user'))
    inlined.owner = 'user';
  return frames;
}

/**
 * The last Python stack in a log: the traceback of an exception, or faulthandler's after a crash.
 * @param {string} log
 * @returns {Frame[]} Innermost first.
 */
function PythonFrames(log) {
  const heads = [...log.matchAll(/^(Traceback|Current thread) .*$/gm)];
  const last = log.slice(heads.at(-1)?.index ?? 0).split(/^Thread 0x/m)[0];
  const found = [...last.matchAll(/^ {2}File "(.*)", line (\d+)(,?) in (.*)(?:\n {4}(\S.*))?/gm)];
  /** @type {Frame[]} */
  const frames = found.map(([, path, line, , name, source]) => {
    const file = path.replace(/^.*\/j\d+-\w+-files\//, '');  // the files that came with the job
    const isEngine = /(^|\/)millrace\/(_\w+\/)?_\w+\.py$/.test(file) || file === '<string>';
    const isLibrary = /\/(lib\/python[\d.]*|(site|dist)-packages)\/|^<frozen /.test(file);
    return {name, place: `${file}:${line}`, source,
            owner: isEngine ? 'engine' : isLibrary ? 'library' : 'user'};
  });
  // Only a traceback has a comma after the line number, and it lists the outermost frame first.
  return found[0]?.[3] ? frames.reverse() : frames;
}

/**
 * @param {Frame[]} frames
 * @param {string} kind A class.
 * @returns {Content}
 */
function FrameList(frames, kind) {
  return h('ol', {class: 'frames ' + kind}, frames.map(({name, place, owner, source}) =>
      h('li', {class: owner}, h('span', {class: 'function'}, name), ' ',
        h('span', {class: 'place'}, place),
        kind === 'all' && [' ', h('span', {class: 'owner'}, owner === 'user' ? 'yours' : owner)],
        source && h('code', null, source))));
}

/**
 * @param {string} title
 * @param {Frame[]} frames Innermost first.
 * @returns {Content}
 */
function StackView(title, frames) {
  if (!frames.length) return null;
  const own = frames.filter(frame => frame.owner === 'user');
  const others = frames.length - own.length;
  return h('div', {key: title, 'data-testid': 'stack'},
    h('h3', null, title,
      h('span', {class: 'dim'}, own.length > 0 && ': your code, innermost first')),
    own.length > 0 && FrameList(own, 'own'),
    others > 0 && h('details', {open: own.length === 0},
      h('summary', null,
        `Whole stack, with ${Counted(others, 'frame')} of the engine and libraries`),
      FrameList(frames, 'all')));
}

/**
 * @param {{stack?: string[], thrown_at?: string[], log_tail?: *}} failure
 * @returns {Content}
 */
function FailureStacks({stack = [], thrown_at: thrownAt = [], log_tail: log}) {
  if (!stack.length && !thrownAt.length) return StackView('Stack', PythonFrames(TextOf(log)));
  return [StackView('Thrown at', NativeFrames(thrownAt)), StackView('Stack', NativeFrames(stack))];
}
