// All pages but that of one job. Each has `load`, which asks the API, `view`, which describes what
// to show, and `title`.
'use strict';

function JobRow(job) {
  const earlier = job.earlier_jobs > 0 && PipelineLink(job, `+${Count(job.earlier_jobs)} earlier`);
  return [
    [Link(JobHref(job.id), `${job.id} ${job.name}`), earlier && [' ', earlier]], State(job.state),
    [Bar(JobShare(job), 'progress of ' + job.id, job.state), ' ', Percent(JobShare(job))],
    job.user, When(job.submitted_at),
    IsEnded(job.state) ? Seconds(job.elapsed_s) : Clock(job.elapsed_s),
  ];
}

// The jobs of a pipeline stand together, at the place of its newest one.
function JobsTable(jobs) {
  if (!jobs.length) return h('p', {class: 'dim'}, 'none');
  const groups = new Map();
  for (const job of jobs) {
    const key = PipelineOf(job) ?? job;
    groups.set(key, [...groups.get(key) || [], job]);
  }
  const columns = [['job', 'main'], ['state'], ['progress'], ['user'], ['submitted'],
                   ['time', 'number']];
  const hasPipelines = jobs.some(PipelineOf);
  if (hasPipelines) columns.push(['pipeline']);
  return Table(columns, [...groups.values()].flat().map(job => {
    const pipeline = PipelineOf(job) ? PipelineLink(job, job.labels['mr.pipeline-name']) : '';
    return {key: job.id, cells: hasPipelines ? [...JobRow(job), pipeline] : JobRow(job)};
  }));
}

const kJobStates =
    ['', 'queued', 'running', 'finishing', 'paused', 'succeeded', 'failed', 'killed'];

const kJobsPage = {
  title: () => 'jobs',
  load: ({query}) => {
    const {state, user, name, label, since, cursor} = query;
    const group = label ? '' : 'pipeline';  // the link to a pipeline shows all of its jobs
    return api.jobs({state, user, name, label, since, group, cursor, limit: 25});
  },
  view: (list, route) => [
    h('h1', null, 'Jobs ', JsonLink('/jobs', 'the jobs')),
    Filter(route, [['name'], ['user'], ['state', kJobStates]]),
    JobsTable(list.jobs), Pager(route, list, 'jobs-next'),
  ],
};

const kTaskStates = ['', 'blocked', 'pending', 'running', 'completed', 'failed', 'cancelled'];
const kTaskSorts = ['', 'id', '-seconds', '-bytes', '-records', '-attempts', 'seconds'];

function TaskRow(job, task) {
  // The attempt that stands for the task, also when the coordinator sorts tasks.
  const attempt = task.attempts.find(a => a.state === 'completed') || task.attempts.at(-1);
  const failed = task.attempts.filter(a => a.state === 'failed').length;
  return {
    key: task.id,
    cells: [
      Link(TaskHref(job, ShortTask(task.id)), ShortTask(task.id)), State(task.state),
      WorkerLink(attempt?.worker), task.input, Seconds(DurationOf(attempt)),
      Bytes(attempt?.bytes_done), Count(attempt?.records_done),
      Count(task.attempts.length) + (failed ? `, ${failed} failed` : ''), attempt?.cause,
    ],
  };
}

const kTasksPage = {
  title: (data, {id}) => `tasks of ${id}`,
  load: ({id, query}) => {
    const {phase, state, worker, failed, sort, cursor} = query;
    return api.tasks(id, {phase, state, worker, failed, sort, cursor, limit: 100});
  },
  view: (list, route) => [
    h('h1', null, 'Tasks of ', Link(JobHref(route.id), route.id), ' ',
      JsonLink(JobPath(route.id, '/tasks'), 'the tasks')),
    !saved && Filter(route, [['worker'], ['phase', ['', 'map', 'reduce']],
                             ['state', kTaskStates], ['failed', ['', '1']],
                             ['sort', kTaskSorts, 'as they run']]),
    h('p', null, `${Count(list.matching ?? list.total)} of ${Count(list.total)} tasks`),
    Table([['task', 'main'], ['state'], ['worker'], ['input', 'wide'], ['time', 'number'],
           ['bytes', 'number'], ['records', 'number'], ['attempts', 'number'], ['cause', 'wide']],
          list.tasks.map(task => TaskRow(route.id, task)), {'data-testid': 'tasks-table'}),
    Pager(route, list, 'tasks-next'),
  ],
};

const kSpecPage = {
  title: (data, {id}) => `spec of ${id}`,
  load: ({id}) => api.spec(id),
  view: ({command, ...spec}, {id}) => [
    h('h1', null, 'Spec of ', Link(JobHref(id), id), ' ',
      JsonLink(JobPath(id, '/spec'), 'the spec')),
    command && h('p', null, Command(command)), Tree(spec),
  ],
};

const kEventsPage = {
  title: (data, {id}) => `events of ${id}`,
  load: ({id, query}) => api.events(id, {after: query.after, limit: 120}),
  view: (list, route) => {
    const wanted = (route.query.text || '').toLowerCase();
    const events =
        list.events.filter(event => JSON.stringify(event).toLowerCase().includes(wanted));
    const last = list.events.at(-1);
    return [
      h('h1', null, 'Events of ', Link(JobHref(route.id), route.id), ' ',
        JsonLink(JobPath(route.id, '/events'), 'the events')),
      Filter(route, [['text']]),
      Table([['time'], ['event', 'main'], ['task'], ['worker'], ['text', 'wide']],
            events.map(event => ({key: event.seq, cells: [
              h('time', {datetime: event.time, title: event.time}, TimeOfDay(event.time)),
              event.kind.replaceAll('_', ' '),
              event.task ? Link(TaskHref(route.id, ShortTask(event.task)),
                                event.attempt || event.task) : '',
              event.worker ? WorkerLink(event.worker) : '', event.text]}))),
      last && !saved && h('nav', {class: 'pager', 'aria-label': 'pages'},
                route.query.after && Link(RouteHref(route.path), 'first events'),
                Link(RouteHref(route.path, {...route.query, after: last.seq}), 'later events')),
    ];
  },
};

const kWorkersPage = {
  title: () => 'workers',
  load: () => api.workers(),
  view: ({workers}) => [
    h('h1', null, 'Workers ', JsonLink('/workers', 'the workers')),
    // More rows would make the page slow; the JSON has all.
    workers.length > 100 && h('p', null, `the first 100 of ${workers.length}`),
    Table([['worker', 'main'], ['state'], ['busy', 'number'], ['completed', 'number'],
           ['failed', 'number'], ['scratch free', 'number'], ['last seen'], ['note', 'wide']],
          workers.slice(0, 100).map(worker => ({key: worker.name, cells: [
            WorkerLink(worker.name), State(worker.state), `${worker.busy}/${worker.slots}`,
            Count(worker.tasks_completed), Count(worker.tasks_failed),
            Bytes(worker.scratch_free_bytes), When(worker.last_seen_at), worker.note]}))),
  ],
};

const kConfigPage = {
  title: () => 'config',
  load: async () => {
    const [version, cluster] = await Promise.all([api.version(), api.cluster()]);
    return {version, cluster};
  },
  view: ({version, cluster}) => [
    h('h1', null, 'Config'), h('h2', null, 'Version ', JsonLink('/version', 'the version')),
    Tree(version), h('h2', null, 'Cluster ', JsonLink('/cluster', 'the cluster')), Tree(cluster),
  ],
};
