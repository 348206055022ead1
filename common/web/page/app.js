// Finds the page for an address, keeps it up to date, and handles the keyboard.
'use strict';

const kJobPage =
    {title: JobTitle, load: LoadJob, view: JobView, ended: ({job}) => IsEnded(job.state)};

// The groups of a pattern become `id` and `task`.
const kRoutes = [
  [/^\/$/, kHomePage], [/^\/jobs$/, kJobsPage], [/^\/jobs\/([A-Za-z0-9]+)$/, kJobPage],
  [/^\/jobs\/([A-Za-z0-9]+)\/tasks$/, kTasksPage],
  [/^\/jobs\/([A-Za-z0-9]+)\/tasks\/([a-z]\d+)$/, kTaskPage],
  [/^\/jobs\/([A-Za-z0-9]+)\/spec$/, kSpecPage], [/^\/jobs\/([A-Za-z0-9]+)\/events$/, kEventsPage],
  [/^\/workers$/, kWorkersPage], [/^\/workers\/([^/]+)$/, kWorkerPage], [/^\/config$/, kConfigPage],
  [/^\/pipelines$/, kPipelinesPage], [/^\/pipelines\/([^/]+)$/, kPipelinePage],
];

const kVisibleMs = 1000, kHiddenMs = 10000, kRetryMaxS = 15;

const byId = id => document.getElementById(id);
const main = byId('main');

let route = null;
let timer = 0;
let visit = 0;  // counts page changes and refreshes, so that late answers can be ignored
let shownAt = 0, silentSince = 0, failures = 0, problem = '';
let lastState = '';
let shownPath = '', shownData = null;

function FindRoute() {
  const address =
      saved ? location.hash.slice(1) || saved.page : location.pathname + location.search;
  const [path, search] = address.split('?');
  const query = Object.fromEntries(new URLSearchParams(search));
  for (const [pattern, page] of kRoutes) {
    const match = pattern.exec(path);
    if (!match) continue;
    try {
      const [id, task] = match.slice(1).map(decodeURIComponent);
      return {page, path, query, id, task};
    } catch {  // a stray % in the address
      break;
    }
  }
  return {page: null, path, query};
}

// ---- showing ------------------------------------------------------------------------------------

// For screen readers, and only for what the user would want to hear.
function Announce(text) { byId('status').textContent = Visible(text); }

function SetTitle(title) { document.title = Visible(`${title} – Millrace`); }

function Show(data) {
  const title = route.page.title(data, route);
  SetTitle(title);
  // Another page starts afresh: without the zoom and the open folds of the last one.
  if (shownPath !== route.path) main.replaceChildren();
  shownPath = route.path;
  shownData = data;
  Patch(main, route.page.view(data, route).flat(Infinity).filter(Boolean));
  DestroyRemovedPlots();
  const state = data.job ? `${data.job.id} ${data.job.state}` : '';
  if (state && lastState && state !== lastState) Announce(state);
  lastState = state;
}

function ShowAgain() {
  if (shownData) Show(shownData);
}

// In place of a page.
function ShowMessage(content) {
  shownData = null;
  Patch(main, content);
  DestroyRemovedPlots();
  ForgetTimelineDetail();
}

function ShowNotice(title, text) {
  SetTitle(title);
  ShowMessage([PageHeader({title: Capitalized(title)}),
               h('div', {class: 'card'}, h('p', null, text),
                 !saved && h('p', null, Link(RouteHref('/jobs'), 'All jobs')))]);
}

function AskForToken() {
  SetTitle('token');
  const enter = () => {
    token = byId('token').value.trim();
    Refresh();
  };
  const onkeydown = event => event.key === 'Enter' && enter();
  ShowMessage([
    PageHeader({title: 'This coordinator asks for a token'}),
    h('div', {class: 'card'},
      h('p', null, 'It is in the file that was given to mrcoordinator as --http-token-file.'),
      h('label', null, 'Token ', h('input', {id: 'token', type: 'password', onkeydown})), ' ',
      h('button', {onclick: enter}, 'Continue')),
  ]);
}

function ShowBanner() {
  const banner = byId('banner');
  banner.hidden = failures === 0;
  if (failures === 0) return;
  const silent = Math.max(1, Math.round((Date.now() - silentSince) / 1000));
  banner.textContent = Visible(`${problem} for ${silent} s` +
                               (shownAt ? `; showing ${TimeOfDay(shownAt)}` : ''));
}

async function ShowCluster() {
  if (saved) {
    byId('cluster').textContent = `report of ${DateTime(saved.made_at)}`;
    return;
  }
  const cluster = await api.cluster().catch(() => null);
  if (!cluster) return;
  const workers = Counted(cluster.workers_alive, 'worker');
  const slots = `${cluster.slots_busy}/${cluster.slots_total} slots busy`;
  byId('cluster').textContent = Visible(`${cluster.cluster || ''} ${workers}, ${slots}`);
}

// ---- refreshing ---------------------------------------------------------------------------------

// Returns after how many milliseconds to try again.
function OnError(error) {
  if (error.status === 0 || error.status >= 500) {
    if (failures++ === 0) silentSince = Date.now();
    problem = error.status === 0 ? 'no answer' : error.message;
    answers.clear();  // a restarted coordinator may count its versions from the start
    ShowBanner();
    return 1000 * Math.max(error.retryAfterS || 0, Math.min(kRetryMaxS, 2 ** (failures - 1)));
  }
  failures = 0;
  ShowBanner();
  if (error.status === 401) {
    AskForToken();
    return null;
  }
  const missing = error.status === 404 && /^\/jobs\/[^/]+$/.test(route.path);
  ShowNotice(missing ? `there is no job ${route.id} (any more)` : 'nothing to show',
             missing ? 'It may be too old to be remembered.' : error.message);
  return kVisibleMs;
}

async function Refresh() {
  clearTimeout(timer);
  const mine = ++visit, began = Date.now();
  let pause, data;
  try {
    data = await route.page.load(route);
  } catch (error) {
    if (mine !== visit) return;
    if (!(error instanceof ApiError)) throw error;
    pause = OnError(error);
  }
  if (mine !== visit) return;
  main.removeAttribute('aria-busy');
  if (data) {
    const slow = document.hidden || route.page.ended?.(data);
    pause = Math.max(50, (slow ? kHiddenMs : kVisibleMs) - (Date.now() - began));
  }
  if (!saved && pause != null) timer = setTimeout(Refresh, pause);
  if (!data) return;
  failures = 0;
  shownAt = Date.now();
  ShowBanner();
  Show(data);
  ShowCluster();
}

function OpenPage() {
  route = FindRoute();
  lastState = '';
  shownData = null;
  if (shownPath !== route.path) ForgetTimelineDetail();
  ++visit;
  clearTimeout(timer);
  for (const link of document.querySelectorAll('#pages a')) {
    const here = '/' + route.path.split('/')[1] === link.getAttribute('href');
    if (here) link.setAttribute('aria-current', 'page');
    else link.removeAttribute('aria-current');
  }
  // The last page stays on show until this one has loaded.
  main.setAttribute('aria-busy', String(Boolean(route.page)));
  if (route.page) Refresh();
  else ShowNotice('there is no such page', route.path);
}

function Navigate(href) {
  if (saved) {
    location.hash = href;
    return;
  }
  const samePage = new URL(href, location.href).pathname === location.pathname;
  history.pushState(null, '', href);
  OpenPage();
  if (samePage) return;
  answers.clear();
  window.scrollTo(0, 0);
  main.focus({preventScroll: true});
}

// ---- input --------------------------------------------------------------------------------------

function OnClick(event) {
  const link = event.target.closest?.('a[href^="/"]');
  const special = event.ctrlKey || event.metaKey || event.shiftKey || event.button !== 0;
  if (!link || special || saved || /^\/(api|metrics)/.test(link.getAttribute('href'))) return;
  event.preventDefault();
  Navigate(link.getAttribute('href'));
}

// j and k move between the links that begin the rows, so that Enter opens the row.
function MoveRow(step) {
  const links = [...main.querySelectorAll('tbody td:first-child a, tbody td.main a')];
  const at = links.indexOf(document.activeElement);
  links[at < 0 ? 0 : Math.min(links.length - 1, Math.max(0, at + step))]?.focus();
}

let afterG = false;

function OnKey(event) {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.target.closest?.('input, select, textarea')) {
    if (event.key === 'Escape') event.target.blur();
    return;
  }
  const goesTo = afterG && !saved &&
      {o: '/', j: '/jobs', p: '/pipelines', w: '/workers'}[event.key];
  afterG = event.key === 'g';
  const actions = {
    '/': () => main.querySelector('.filter input, .filter select')?.focus(),
    '?': () => byId('help').showModal(),
    j: () => MoveRow(1),
    k: () => MoveRow(-1),
  };
  const action = goesTo ? () => Navigate(RouteHref(goesTo)) : actions[event.key];
  if (!action) return;
  event.preventDefault();
  action();
}

document.addEventListener('click', OnClick);
document.addEventListener('keydown', OnKey);
document.addEventListener('visibilitychange', () => document.hidden || !route.page || Refresh());
window.addEventListener(saved ? 'hashchange' : 'popstate', OpenPage);
document.querySelector('.skip').onclick = event => {
  event.preventDefault();  // in a report, the fragment is the route
  main.focus();
};
byId('help-open').onclick = () => byId('help').showModal();
byId('help-close').onclick = () => byId('help').close();
// A canvas does not follow the style sheet by itself.
for (const media of ['(prefers-color-scheme: dark)', 'print'])
  matchMedia(media).addEventListener('change', ShowAgain);
setInterval(ShowBanner, 1000);
if (saved) {  // it has no pages of the cluster
  byId('pages').remove();
  document.querySelector('header a').removeAttribute('href');
}
OpenPage();
