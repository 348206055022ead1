// The overview: whether the cluster is healthy, and how busy it is.
'use strict';

/**
 * @typedef {object} Problem An entry of `attention` in the API's overview.
 * @property {string} kind
 * @property {'critical'|'warning'} severity
 * @property {number} count
 * @property {Array<{text: string, worker?: string, job?: string, name?: string, member?: number}>}
 *     examples
 */

// For each kind of problem: its title for a count, and the page that lists all cases.
const kProblemKinds = {
  alarm: [n => Counted(n, 'alarm'), '/config'],
  member_silent: [n => `${Counted(n, 'coordinator replica')} silent`, '/config'],
  no_workers: [() => 'No worker takes tasks', '/workers'],
  worker_lost: [n => `${Counted(n, 'worker')} lost`, '/workers?state=lost'],
  worker_quarantined: [n => `${Counted(n, 'worker')} quarantined`, '/workers?state=quarantined'],
  worker_impaired: [n => `${Counted(n, 'worker')} impaired`, '/workers'],
  scratch_low: [n => `${Counted(n, 'worker')} low on scratch space`, '/workers?sort=scratch'],
  job_paused: [n => `${Counted(n, 'job')} paused`, '/jobs?state=paused'],
  job_stuck: [n => `${Counted(n, 'job')} stuck`, '/jobs'],
  job_failed: [n => `${Counted(n, 'job')} failed in the last hour`, '/jobs?state=failed'],
};

/**
 * @param {Problem} problem
 * @returns {Content}
 */
function ProblemNotice({kind, severity, count, examples}) {
  const [title, href] = kProblemKinds[kind] ?? [() => kind, '/'];
  const line = ({text, worker, job, name, member}) => {
    const subject = worker ? WorkerLink(worker)
        : job ? Link(JobHref(job), `${job} ${name}`) : member && `member ${member}`;
    return [subject, subject && text && ': ', text];
  };
  const lines = examples.map(line);
  if (examples.length && count > examples.length)
    lines.push([`and ${Count(count - examples.length)} more`]);
  const content = examples.some(({text}) => text)
      ? h('ul', {class: 'plain'}, lines.map(each => h('li', null, each)))
      : h('div', null, lines.map((each, i) => [i > 0 && ', ', each]));
  return h('li', {key: kind, 'data-testid': 'problem-' + kind},
           Notice(severity === 'critical' ? 'bad' : 'warn', Link(href, title(count)), content));
}

/**
 * Summarises the cluster in two badges: health and load.
 * @param {object} overview
 * @returns {Content}
 */
function OverviewVerdict(overview) {
  const {attention, slots_busy: busy, slots_total: total, tasks_waiting: waiting} = overview;
  const critical = attention.some(({severity}) => severity === 'critical');
  const tone = critical ? 'bad' : attention.length ? 'warn' : 'good';
  const health = {bad: 'unhealthy', warn: 'needs attention', good: 'healthy'}[tone];
  const load = !busy ? '○ idle' : busy >= total && waiting ? '● saturated' : '◐ busy';
  return h('span', {class: 'row', 'data-testid': 'verdict'},
           Badge([ToneSign(tone), ' ', health], tone), ' ', Badge(load, busy ? 'info' : 'idle'));
}

/**
 * @param {string} id
 * @param {string} label
 * @param {?number} used
 * @param {?number} total
 * @param {function(number, number): string} note
 * @returns {Content}
 */
function HostUseTile(id, label, used, total, note) {
  const href = '/workers?sort=' + id;
  if (!total) return Tile({id, label, href, value: '–', note: 'not reported'});
  return Tile({id, label, href, value: Percent(used / total),
               note: [Meter(used / total, label + ' in use'), note(used, total)]});
}

/**
 * @param {object} overview
 * @returns {Content}
 */
function OverviewTiles(overview) {
  const {workers, slots_busy: busy, slots_total: total} = overview;
  const others = Object.entries(workers).filter(([state, count]) => state !== 'alive' && count);
  const rate = overview.history.tasks_per_s.at(-1) ?? 0;
  return Tiles(
    Tile({id: 'workers', label: 'Alive workers', href: '/workers', value: Count(workers.alive),
          note: others.map(([state, count]) => `${Count(count)} ${state}`).join(', ') ||
                (workers.alive ? 'none lost' : 'none connected')}),
    Tile({id: 'slots', label: 'Busy slots', href: '/workers?sort=slots',
          value: Percent(total && busy / total),
          note: [Meter(total && busy / total, 'busy slots'), `${Count(busy)} of ${Count(total)}`]}),
    Tile({id: 'waiting', label: 'Waiting tasks', href: '/jobs',
          value: Count(overview.tasks_waiting),
          note: `${Counted(overview.jobs_running, 'job')} running, ` +
                `${Count(overview.jobs_queued)} queued`}),
    Tile({id: 'throughput', label: 'Throughput', value: Bytes(overview.throughput_bps) + '/s',
          note: `of input; ${Counted(rate, 'task')}/s`}),
    HostUseTile('cpu', 'CPU', overview.cpu_millicores, overview.cpu_total_millicores,
                (used, all) => `${CoreCount(used)} of ${CoreCount(all)} cores`),
    HostUseTile('memory', 'Memory', overview.memory_bytes, overview.memory_total_bytes,
                (used, all) => `${Bytes(used)} of ${Bytes(all)}`));
}

/**
 * @param {object} history Columns of equal length.
 * @returns {Content}
 */
function OverviewCharts(history) {
  const series = (name, column, more, scale = 1) => ({
    name, ...more,
    points: history[column].map((value, i) => [history.unix_ms[i], value && value / scale]),
  });
  const chart = (id, title, y, type, ...lines) =>
      Panel('history-' + id, title, null,
            Plot({id, label: title, type, y, series: lines, height: 160}));
  return WideGrid(
    chart('slots', 'Slots', {unit: 'count', title: 'Slots'}, 'area',
          series('busy', 'slots_busy'), series('total', 'slots_total', {limit: true})),
    chart('throughput', 'Throughput', {unit: 'rate', title: 'Data rate'}, 'area',
          series('input', 'input_bps'), series('shuffle', 'shuffle_bps', {colour: 'series-3'})),
    chart('waiting', 'Waiting work', {unit: 'count', title: 'Tasks'}, 'area',
          series('waiting for a slot', 'tasks_waiting', {colour: 'series-2'})),
    chart('hosts', 'CPU and memory of the hosts', {unit: 'share', title: 'In use', max: 1}, 'line',
          series('CPU', 'cpu_percent', {}, 100),
          series('memory', 'memory_percent', {colour: 'series-4'}, 100)));
}

/**
 * @param {object} overview
 * @returns {Content}
 */
function UsersPanel({users, users_total: userCount, slots_total: total}) {
  if (!users.length) return null;
  const fair = users[0].fair_slots != null && total > 0;
  const others = userCount - users.length;
  const share = user => h('div', {class: 'overview-share'},
      Meter(total && user.slots / total, 'slots of ' + user.user),
      fair && h('div', {class: 'fair', style: {left: `${100 * user.fair_slots / total}%`}}));
  const columns = [['user', 'main'], [fair ? 'share (mark: fair share)' : 'share', 'share'],
                   ['slots', 'number'], fair && ['fair share', 'number'],
                   ['waiting tasks', 'number'], ['jobs', 'number']].filter(Boolean);
  const rows = users.map(user => ({key: user.user, cells: [
    Link(RouteHref('/jobs', {user: user.user}), user.user), share(user), Count(user.slots),
    ...fair ? [Count(user.fair_slots)] : [], Count(user.tasks_waiting), Count(user.jobs),
  ]}));
  return Panel('users', 'Shares by user', null, Table(columns, rows, {class: 'overview-users'}),
               others > 0 && h('p', {class: 'dim'}, `and ${Counted(others, 'other user')}`));
}

const kHomePage = {
  title: () => 'overview',
  load: () => api.overview(),
  view: overview => {
    const {attention, active_jobs: active, members} = overview;
    const hidden = overview.jobs_running + overview.jobs_queued - active.length;
    return [
      PageHeader({
        title: overview.cluster || 'Cluster', badge: OverviewVerdict(overview),
        facts: ['version ' + overview.version, ['started ', When(overview.started_at)],
                members > 0 && Link('/config', Counted(members, 'coordinator replica'))],
        actions: JsonLink('/overview', 'the overview'),
      }),
      OverviewTiles(overview),
      attention.length > 0 && Panel('attention', 'Needs attention', null,
          h('ul', {class: 'plain overview-problems'}, attention.map(ProblemNotice))),
      OverviewCharts(overview.history),
      UsersPanel(overview),
      Panel('active-jobs', 'Active jobs', null, JobsTable(active, 'No job is running or queued.'),
            hidden > 0 && h('p', null, Link('/jobs', `and ${Count(hidden)} more`))),
      Panel('ended-jobs', 'Latest ended jobs', Link('/jobs', 'All jobs', {class: 'small'}),
            JobsTable(overview.ended_jobs, 'No job has ended yet.')),
    ];
  },
};
