// The page of one task: its attempts side by side, and the log of one of them.
'use strict';

const kLogCharsMax = 256 * 1024;

// The log that is shown. It grows with each refresh, so it is kept between them.
const taskLog = {of: '', text: '', next: null, dropped: 0};

function AttemptNumber(attempt) { return attempt.id.replace(/^.*\./, ''); }

async function FollowLog(id, task, number) {
  const of = `${id} ${task} ${number}`;
  if (taskLog.of !== of) Object.assign(taskLog, {of, text: '', next: null, dropped: 0});
  const part = await api.log(id, task, number, taskLog.next);
  if (taskLog.of !== of) return;  // another one has been chosen since
  taskLog.text = (taskLog.text + part.text).slice(-kLogCharsMax);
  taskLog.next = part.next;
  taskLog.dropped = part.dropped;
}

async function LoadTask({id, task, query}) {
  const data = await api.task(id, task);
  const last = data.attempts.at(-1);
  const number = query.attempt || (last && AttemptNumber(last));
  let logError = '';
  if (number && (query.follow !== 'no' || !taskLog.text)) {
    try {
      await FollowLog(id, task, number);
    } catch (error) {
      if (error.status === 0 || error.status === 401) throw error;
      logError = error.message;
    }
  }
  return {data, number, logError};
}

const kAttemptRows = [
  ['state', attempt => [State(attempt.state), attempt.backup && ' (backup)']],
  ['worker', attempt => WorkerLink(attempt.worker)],
  ['started', attempt => When(attempt.started_at)],
  ['time', attempt => Seconds(DurationOf(attempt))],
  ['CPU time', attempt => Seconds(attempt.cpu_s)],
  ['peak memory', attempt => Bytes(attempt.peak_memory_bytes)],
  ['read', attempt => attempt.bytes_total > 0 &&
      `${Bytes(attempt.bytes_done)} of ${Bytes(attempt.bytes_total)}`],
  ['records', attempt => Count(attempt.records_done)],
  ['stages', attempt => Object.entries(attempt.stage_s || {})
      .map(([name, seconds]) => `${name} ${Seconds(seconds)}`).join(', ')],
  ['cause', attempt => attempt.cause],
  ['replay', attempt => attempt.replay && Command(attempt.replay)],
];

function AttemptTable(attempts) {
  const shown = attempts.slice(-8);
  const rows = kAttemptRows.filter(([, cell]) => shown.some(cell));
  return h('div', {class: 'scroll', tabindex: 0, role: 'group', 'aria-label': 'all attempts'},
    h('table', {class: 'side-by-side'},
      h('thead', null, h('tr', null, h('td'), shown.map(attempt =>
          h('th', {scope: 'col'}, 'Attempt ' + AttemptNumber(attempt))))),
      h('tbody', null, rows.map(([name, cell]) =>
          h('tr', {key: name}, h('th', {scope: 'row'}, name),
            shown.map(attempt => h('td', null, cell(attempt) || '–')))))));
}

function LogPanel(route, {data, number, logError}) {
  if (!number || saved) return null;
  const wanted = (route.query.text || '').toLowerCase();
  const lines = wanted
      ? taskLog.text.split('\n').filter(line => line.toLowerCase().includes(wanted)).join('\n')
      : taskLog.text;
  // Stay at the end while the log grows, unless the reader has scrolled up.
  const draw = node => {
    if (node.wasAtEnd !== false) node.scrollTop = node.scrollHeight;
  };
  const onscroll = ({target}) => {
    target.wasAtEnd = target.scrollTop + target.clientHeight > target.scrollHeight - 20;
  };
  const numbers = data.attempts.slice(-50).map(AttemptNumber);
  return Panel('log', `Log of attempt ${number}`, null,
    Filter(route, [['attempt', ['', ...numbers], 'last'], ['follow', ['', 'no'], 'yes'], ['text']]),
    logError && h('p', {class: 'warning'}, logError),
    taskLog.dropped > 0 && h('p', {class: 'dim'}, Bytes(taskLog.dropped), ' were dropped'),
    h('pre', {class: 'log', tabindex: 0, 'aria-label': 'log', draw, onscroll},
      lines || 'The log is empty.'));
}

const kTaskPage = {
  title: (data, {id, task}) => `${id}-${task}`,
  load: LoadTask,
  view: (loaded, route) => {
    const {data} = loaded, {id, task} = route;
    return [
      PageHeader({
        title: `Task ${task}`, badge: State(data.state),
        trail: [JobsLink(), Link(JobHref(id), id), Link(JobHref(id, '/tasks'), 'Tasks')],
        facts: [data.input && ['input ', h('code', null, data.input)]],
        actions: JsonLink(TaskPath(id, task), 'the task'),
      }),
      Panel('attempts', 'Attempts', null,
            data.attempts.length ? AttemptTable(data.attempts) : Empty('It has not started.')),
      LogPanel(route, loaded),
      Panel('counters', 'Counters', null, Counters(data.counters)),
    ];
  },
};
