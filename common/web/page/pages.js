// The pages that belong to a job: its tasks, its spec and its events. Each has `load`, which asks
// the API, `view`, which describes what to show, and `title`.
'use strict';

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
    JobPartHeader(route.id, '/tasks', `Tasks of ${route.id}`,
                  JsonLink(JobPath(route.id, '/tasks'), 'the tasks')),
    Panel('tasks', `${Count(list.matching ?? list.total)} of ${Counted(list.total, 'task')}`, null,
      !saved && Filter(route, [['worker'], ['phase', ['', 'map', 'reduce']],
                               ['state', kTaskStates], ['failed', ['', '1']],
                               ['sort', kTaskSorts, 'as they run']]),
      Table([['task', 'main'], ['state'], ['worker'], ['input', 'wide'], ['time', 'number'],
             ['bytes', 'number'], ['records', 'number'], ['attempts', 'number'], ['cause', 'wide']],
            list.tasks.map(task => TaskRow(route.id, task)), {'data-testid': 'tasks-table'}),
      Pager(route, list, 'tasks-next')),
  ],
};

const kSpecPage = {
  title: (data, {id}) => `spec of ${id}`,
  load: ({id}) => api.spec(id),
  view: ({command, ...spec}, {id}) => [
    JobPartHeader(id, '/spec', `Spec of ${id}`, JsonLink(JobPath(id, '/spec'), 'the spec')),
    command && Panel('command', 'Command', null, Command(command)),
    Panel('spec', 'Settings', null, Tree(spec)),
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
      JobPartHeader(route.id, '/events', `Events of ${route.id}`,
                    JsonLink(JobPath(route.id, '/events'), 'the events')),
      Panel('events', Counted(events.length, 'event'), null,
        Filter(route, [['text']]),
        Table([['time'], ['event', 'main'], ['task'], ['worker'], ['text', 'wide']],
              events.map(event => ({key: event.seq, cells: [
                h('time', {datetime: event.time, title: event.time}, TimeOfDay(event.time)),
                event.kind.replaceAll('_', ' '),
                event.task ? Link(TaskHref(route.id, ShortTask(event.task)),
                                  event.attempt || event.task) : '',
                event.worker ? WorkerLink(event.worker) : '', event.text]}))),
        last && !saved && h('nav', {class: 'pager', 'aria-label': 'pages'},
          route.query.after && Link(RouteHref(route.path), 'First events'),
          Link(RouteHref(route.path, {...route.query, after: last.seq}), 'Later events'))),
    ];
  },
};
