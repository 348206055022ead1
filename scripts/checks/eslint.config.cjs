// scripts/lint runs eslint with these rules, in the root of the tree that it lints.
'use strict';

const fs = require('node:fs');
const path = require('node:path');
const {createRequire} = require('node:module');

const requireTool = createRequire(path.join(__dirname, '../../build/tools/eslint/'));
const globals = requireTool('globals');
const kPage = 'common/web/page';

// The scripts of the web page share one scope, so each can use the top-level names of the others.
function PageGlobals() {
  const names = fs.existsSync(kPage) ? fs.readdirSync(kPage, {recursive: true}) : [];
  const text = names.filter(name => name.endsWith('.js'))
                   .map(name => fs.readFileSync(path.join(kPage, name), 'utf8')).join('\n');
  const declarations = text.matchAll(/^(?:async )?(function\*?|class|const|let|var) ([\w$]+)/gm);
  return Object.fromEntries([...declarations].map(
      ([, kind, name]) => [name, kind === 'let' || kind === 'var' ? 'writable' : 'readonly']));
}

module.exports = [
  requireTool('@eslint/js').configs.recommended,
  {ignores: [`${kPage}/**`], languageOptions: {globals: {...globals.browser, ...globals.node}}},
  {
    files: [`${kPage}/**/*.js`],
    languageOptions: {sourceType: 'script', globals: {...globals.browser, ...PageGlobals()}},
    rules: {
      'no-redeclare': ['error', {builtinGlobals: false}],
      'no-unused-vars': ['error', {vars: 'local'}],
    },
  },
];
