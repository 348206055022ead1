// The page of one job.
'use strict';

async function LoadJob({id}) {
  const width = TimelineWidth();
  const job = await api.job(id);
  const [timeline, map, reduce, partitions, failures, stages] = await Promise.all([
    api.timeline(id, width), api.histogram(id, 'map_seconds'), api.histogram(id, 'reduce_seconds'),
    api.histogram(id, 'partition_bytes'), api.failures(id),
    PipelineOf(job) && api.stages(PipelineOf(job)),
  ]);
  return {job, width, timeline, map, reduce, partitions, failures, stages};
}

function JobTitle({job}) {
  return (IsEnded(job.state) ? job.state : Percent(JobShare(job))) + ' ' + job.id;
}

async function CopyJobCommand(id, button) {
  try {
    CopyText((await api.spec(id)).command, button);
  } catch (error) {
    Announce('not copied: ' + error.message);
  }
}

function JobHeader(job) {
  const id = job.id, ended = IsEnded(job.state);
  const age = ended ? 0 : AgeSeconds(job);
  return h('header', {key: 'header', class: 'job'},
    h('h1', {'data-testid': 'job-title'}, `${id} ${job.name}`),
    h('p', null, State(job.state, {'data-testid': 'job-state'}), job.reason && ': ' + job.reason,
      ' · ', job.user, ' · submitted ', When(job.submitted_at), ' · ',
      ended ? 'took ' + Seconds(job.elapsed_s) : 'for ' + Clock(job.elapsed_s + age),
      !ended && job.eta_s != null && ` · about ${Clock(job.eta_s - age)} left`),
    h('p', null, 'output ', h('code', null, job.output), ' ', PipelineLink(job)),
    h('nav', {'aria-label': 'this job', class: 'tabs'},
      Link(JobHref(id, '/tasks'), 'tasks'), Link(JobHref(id, '/spec'), 'spec'),
      Link(JobHref(id, '/events'), 'events'), JsonLink(JobPath(id), 'the job'),
      !saved && h('button', {onclick: event => CopyJobCommand(id, event.currentTarget)},
                  'copy as command')));
}

// The same text as in a terminal: what failed, on which record, and how to see it again.
function FailureBlock(job) {
  const failure = job.failure;
  if (!failure) return null;
  const lines = value => Array.isArray(value) ? value.map(TextOf).join('\n') : TextOf(value);
  const place = failure.input && failure.input + (failure.line ? ':' + failure.line : '');
  const data = failure.key_text ? ['key', failure.key_text] : ['data', TextOf(failure.excerpt)];
  const details = [
    ['in', failure.function], ['input', place], ['row', failure.row?.toLocaleString('en-US')],
    ['record', failure.record], data,
    ['thrown at', lines(failure.thrown_at)],
  ].filter(([, value]) => value);
  return h('section', {key: 'failure', class: 'failure', 'data-testid': 'failure',
                       'aria-labelledby': 'title-failure'},
    h('h2', {id: 'title-failure'}, '✗ ', failure.code, ' ', failure.type),
    h('p', {class: 'message'}, failure.message),
    h('p', null, Link(TaskHref(job.id, ShortTask(failure.task)), failure.attempt), ' on ',
      WorkerLink(failure.worker),
      failure.same_record && ' · each attempt failed on the same record'),
    h('dl', null, details.map(([name, text]) => [h('dt', null, name), h('dd', null, text)])),
    lines(failure.stack) && h('pre', {tabindex: 0}, lines(failure.stack)),
    lines(failure.log_tail) && h('details', null, h('summary', null, 'end of its log'),
                                 h('pre', {tabindex: 0}, lines(failure.log_tail))),
    failure.replay && Command(failure.replay, {'data-testid': 'replay'}));
}

function Findings(job) {
  if (!job.findings?.length) return null;
  const items = job.findings.map((finding, i) => {
    const sign = finding.severity === 'warning' ? '⚠' : 'ℹ';
    const tasks = (finding.tasks || []).map(task =>
        [Link(TaskHref(job.id, ShortTask(task)), task), ' ']);
    // A fix is a command, an option or an instruction. Instructions are not worth copying.
    const fix = /^(mrsubmit |--|-P )/.test(finding.fix || '') ? Command(finding.fix) : finding.fix;
    return h('li', {key: finding.code + i, class: finding.severity, 'data-testid': 'finding'},
             h('strong', null, `${sign} ${finding.title || finding.code}`), ' ',
             h('span', {class: 'dim'}, finding.code), h('p', null, finding.text),
             fix && h('p', null, fix), tasks.length > 0 && h('p', null, 'tasks ', tasks));
  });
  return Panel('findings', 'Findings', JsonLink(JobPath(job.id, '/findings'), 'the findings'),
               h('ul', {class: 'plain'}, items));
}

function Phases(job) {
  const {map, shuffle, reduce} = job.phases;
  const row = (name, phase, numbers) => h('div', {class: 'phase', 'data-testid': 'bar-' + name},
      h('span', null, name), Bar(ShareOf(phase), name), h('span', null, Percent(ShareOf(phase))),
      h('span', {class: 'numbers'}, numbers.filter(Boolean).join(' · ')));
  const tasks = phase => [
    `${Count(phase.done)}/${Count(phase.total)} tasks`,
    phase.running && `${Count(phase.running)} running`,
    phase.retried && `${Count(phase.retried)} retried`,
    phase.failed && `${Count(phase.failed)} given up`,
    Rate(phase.rate_bps),
    phase.seconds && `median ${Seconds(phase.seconds.p50)}, p95 ${Seconds(phase.seconds.p95)}`,
  ];
  const moved = `${Bytes(shuffle.bytes_done)} of ${Bytes(shuffle.bytes_total)}`;
  return h('section', {key: 'phases', 'aria-label': 'progress'}, row('map', map, tasks(map)),
           reduce.total > 0 && row('shuffle', shuffle, [moved, Rate(shuffle.rate_bps)]),
           reduce.total > 0 && row('reduce', reduce, tasks(reduce)));
}

// in → map → combine → shuffle → out, each with its bytes and what became of the bytes before it.
function Flow(job) {
  const flow = job.flow;
  if (!flow) return null;
  const steps = [
    ['input', flow.input_bytes], ['map', flow.map_output_bytes], ['combine', flow.combined_bytes],
    ['shuffle', flow.shuffle_bytes], ['output', flow.output_bytes],
  ].filter(([, bytes]) => bytes != null);
  if (steps.length < 2) return null;  // no map has completed
  return Panel('flow', 'Flow', null, h('ol', {class: 'flow'}, steps.map(([name, bytes], i) => {
    const before = i > 0 ? steps[i - 1][1] : 0;
    const ratio = before && bytes ? bytes / before : 0;
    const times = factor => factor < 100 ? factor.toFixed(1) : Count(Math.round(factor));
    const change = ratio > 1.05 ? `× ${times(ratio)}`
        : ratio && ratio < 0.95 ? `÷ ${times(1 / ratio)}` : '';
    return h('li', {key: name}, h('span', {class: 'dim'}, name), h('strong', null, Bytes(bytes)),
             h('span', {class: 'dim'}, change));
  })));
}

function SlowestTasks(job, histogram) {
  const links = (histogram.slowest || []).map(task =>
      h('li', null, Link(TaskHref(job.id, ShortTask(task)), task)));
  return links.length > 0 && h('div', {class: 'slowest'}, 'slowest: ', h('ul', null, links));
}

function HistogramPanel(job, id, title, what, histogram, shown, more) {
  if (!histogram?.max) return null;  // nothing has been measured
  return Panel(id, title, JsonLink(JobPath(job.id, '/histogram'), title, {what}),
               HistogramChart({id, label: title, x: {unit: shown === Bytes ? 'bytes' : 'seconds'},
                               counted: 'task', colour: 'map', histogram}), more || SlowestTasks(job, histogram));
}

// The largest partitions with the keys that make them large.
function Partitions(job) {
  const hot = ({key, share}) => `${TextOf(key)} ${Math.round(100 * share)} %`;
  const rows = (job.partitions || []).slice(0, 10).map(partition => ({
    key: partition.partition,
    cells: [
      Link(TaskHref(job.id, 'r' + partition.partition), 'r' + partition.partition),
      Bytes(partition.bytes), Count(partition.records),
      (partition.keys || []).map(hot).join(', '),
    ],
  }));
  return rows.length > 0 && Table([['largest', 'main'], ['bytes', 'number'], ['records', 'number'],
                                   ['hot keys']], rows);
}

function FailureGroups(job, answer) {
  const groups = answer?.failures || [];
  if (!groups.length) return null;
  const rows = groups.slice(0, 50).map((group, i) => ({
    key: i,
    cells: [
      `${group.code} ${group.type || ''}`, '× ' + Count(group.count),
      [group.message, group.function && ` (${group.function})`], Count(group.record || null),
      group.replay ? Command(group.replay) : '',
    ],
  }));
  return Panel('failures', 'Failures', JsonLink(JobPath(job.id, '/failures'), 'the failures'),
               Table([['cause', 'main'], ['count', 'number'], ['message', 'wide'],
                      ['record', 'number'], ['replay']], rows));
}

function JobView({job, width, timeline, map, reduce, partitions, failures, stages}) {
  return [
    JobHeader(job), FailureBlock(job), Findings(job), Phases(job), Flow(job), JobResources(job),
    stages && Panel('pipeline', 'Pipeline', null,
                    h('p', null, 'output ', h('code', null, PipelineOf(job))),
                    JobsTable(stages.jobs)),
    timeline?.lanes.length > 0 && Panel(
        'timeline', 'Timeline', JsonLink(JobPath(job.id, '/timeline'), 'the timeline', {width}),
        Timeline(job.id, timeline, width)),
    h('div', {key: 'histograms', class: 'grid'},
      HistogramPanel(job, 'histogram-map', 'Map seconds', 'map_seconds', map, Seconds),
      HistogramPanel(job, 'histogram-reduce', 'Reduce seconds', 'reduce_seconds', reduce, Seconds),
      HistogramPanel(job, 'partitions', 'Partitions', 'partition_bytes', partitions, Bytes,
                     Partitions(job))),
    FailureGroups(job, failures),
    Panel('counters', 'Counters', JsonLink(JobPath(job.id, '/counters'), 'the counters'),
          Counters(job.counters)),
  ];
}
