// The list of the runs of pipelines and chains, and the page of one run.
'use strict';

/** @typedef {object} Run The schema Pipeline of docs/api.yaml. */
/** @typedef {object} Stage One of its stages. */

const kRunStates = ['', 'running', 'succeeded', 'failed', 'stopped', 'stalled'];
const kUnitRows = 10;        // rounds or batches in a table, unless the user asks for all
const kLoopsWithCharts = 4;  // further loops get no charts

/**
 * @param {object} job
 * @returns {string|undefined} The output of the job's pipeline, which all of its runs share.
 */
function PipelineOf(job) { return job.labels?.['mr.pipeline']; }

/**
 * @param {string} id Of a run, or of one of its jobs.
 * @returns {string}
 */
function PipelineHref(id) { return RouteHref('/pipelines/' + encodeURIComponent(id)); }

/**
 * Links to the run that the job belongs to. A saved report has no such page, and shows only text.
 * @param {object} job
 * @param {string=} text By default, the name of the pipeline or chain.
 * @returns {Content} Null for other jobs.
 */
function PipelineLink(job, text) {
  if (!PipelineOf(job) && !job.labels?.['mr.pipeline-run']) return null;
  const kind = PipelineOf(job) ? 'pipeline' : 'chain';
  const shown = text || `${kind} ${job.labels['mr.pipeline-name'] ?? ''}`;
  return saved ? shown : Link(PipelineHref(job.id), shown, {'data-testid': 'pipeline-link'});
}

// ---- runs ---------------------------------------------------------------------------------------

/**
 * @param {Run} run
 * @returns {{finished: number, total: number}} Stage counts. A successful run omits skipped stages.
 */
function StagesFinished({state, stage_counts: counts}) {
  const all = Object.values(counts).reduce((sum, count) => sum + count, 0);
  return {finished: counts.succeeded + counts.reused + counts.unknown,
          total: state === 'succeeded' ? all - counts.skipped : all};
}

/**
 * @param {string} state Of a run or a stage.
 * @returns {string} The job state whose style of progress bar to use.
 */
function BarStateOf(state) { return {stopped: 'killed', stalled: 'paused'}[state] ?? state; }

/**
 * @param {Run} run
 * @returns {{key: string, cells: Content[]}}
 */
function RunRow(run) {
  const {finished, total} = StagesFinished(run);
  return {key: run.id, cells: [
    [Link(PipelineHref(run.id), run.name), run.kind === 'chain' && [' ', Badge('chain')]],
    State(run.state),
    h('span', {class: 'nowrap'},
      Bar(finished / total, 'finished stages of ' + run.name, BarStateOf(run.state)),
      ` ${finished} of ${total}`),
    run.user, When(run.started_at), Seconds(run.elapsed_s), Count(run.jobs_total),
    Bytes(run.input_bytes), h('code', null, run.output),
  ]};
}

const kPipelinesPage = {
  title: () => 'pipelines',
  load: ({query: {state, user, name, output, cursor}}) =>
      api.pipelines({state, user, name, output, cursor, limit: 25}),
  view: (list, route) => [
    PageHeader({title: 'Pipelines', actions: JsonLink('/pipelines', 'the pipelines')}),
    Panel('pipelines', 'Runs', null,
      Filter(route, [['name'], ['user'], ['output'], ['state', kRunStates]]),
      PartialNote(list, 'a user'),
      list.pipelines.length
          ? Table([['pipeline', 'main'], ['state'], ['stages'], ['user'], ['started'],
                   ['time', 'number'], ['jobs', 'number'], ['input', 'number'], ['output']],
                  list.pipelines.map(RunRow))
          : Empty(['No runs. They come from ', h('code', null, 'mrsubmit make'), ' and ',
                   h('code', null, 'mrsubmit run --then'), '.']),
      Pager(route, list, 'pipelines-next')),
  ],
};

// ---- stages -------------------------------------------------------------------------------------

/**
 * @param {Stage} stage
 * @returns {string} "round 7 of 20", "31 rounds" or "3 of 5 batches"; empty for a plain stage.
 */
function StageUnitsText({state, rounds, batches, jobs}) {
  if (batches) {
    const have = batches.done + batches.reused, {total} = batches;
    if (total == null && !have) return 'incremental';
    return `${Count(have)}${total > have ? ' of ' + Count(total) : ''} ` +
           (Math.max(have, total) === 1 ? 'batch' : 'batches') +
           (batches.reused > 0 && state !== 'reused' ? `, ${Count(batches.reused)} reused` : '');
  }
  if (!rounds) return '';
  const have = rounds.done + rounds.reused, round = jobs.at(-1)?.round;
  const limit = rounds.max ? ` of ${rounds.counter ? '≤ ' : ''}${Count(rounds.max)}` : '';
  if (state !== 'succeeded' && round) return `round ${Count(round)}${limit}`;
  return have ? Counted(have, 'round') : 'loop';
}

/**
 * @param {Stage} stage
 * @returns {string}
 */
function StageVolumeText({state, jobs_total: jobs, input_bytes, output_bytes, result_bytes}) {
  if (state === 'reused') return `${Bytes(result_bytes)} kept`;
  return jobs ? `${Bytes(input_bytes)} → ${Bytes(output_bytes)}` : '';
}

/**
 * @param {Stage} stage
 * @returns {number} From 0 to 1. A loop may end in any round, so only the current one counts.
 */
function StageShare({batches, jobs}) {
  const active = jobs.filter(job => !IsEnded(job.state));
  const share = active.reduce((sum, job) => sum + job.progress, 0);
  return batches?.total ? (batches.done + batches.reused + share) / batches.total : share;
}

/**
 * @param {Stage} stage
 * @returns {boolean} Whether it has a panel with its rounds or batches.
 */
function HasUnits(stage) { return stage.kind !== 'plain' && stage.jobs.length > 0; }

/**
 * @param {Stage} stage
 * @param {number} index
 * @returns {Content} Its name, which leads to its job, or to its rounds or batches.
 */
function StageLink(stage, index) {
  if (!stage.jobs.length) return stage.name;
  const href = HasUnits(stage) ? '#title-units-' + index : JobHref(stage.jobs.at(-1).id);
  return Link(href, stage.name);
}

/**
 * @param {Stage} stage
 * @param {number} index
 * @returns {{props: object, content: Content}}
 */
function StageBox(stage, index) {
  const {name, state, after} = stage;
  const work = [stage.jobs_total > 0 && Seconds(stage.elapsed_s), StageUnitsText(stage)];
  const tone = kStateTones[state] || 'idle';
  return {
    props: {class: `pipe-box pipe-${state} pipe-${stage.kind} tone-${tone}`,
            'data-testid': 'stage-' + name,
            title: stage.reason ? `${name}: ${stage.reason}` : name},
    content: [
      h('div', {class: 'pipe-name'}, StageLink(stage, index)),
      h('div', {class: 'pipe-state'}, State(state)),
      h('div', {class: 'small'}, work.filter(Boolean).join(' · ')),
      h('div', {class: 'dim small'}, StageVolumeText(stage)),
      after.length > 0 && h('span', {class: 'for-readers'}, 'after ' + after.join(', ')),
      state === 'running' && Bar(StageShare(stage), 'progress of stage ' + name),
    ],
  };
}

/**
 * A bar that shows when the stage ran, relative to the whole run.
 * @param {Run} run
 * @param {Stage} stage
 * @returns {Content}
 */
function StageSpan(run, stage) {
  if (!stage.started_at || !run.elapsed_s) return null;
  const from = (Date.parse(stage.started_at) - Date.parse(run.started_at)) / 1000;
  const percent = seconds => Math.min(100, 100 * seconds / run.elapsed_s) + '%';
  const text = `from ${Seconds(from)} to ${Seconds(from + stage.elapsed_s)}`;
  return h('div', {class: 'pipe-span', role: 'img', 'aria-label': text, title: text},
           h('div', {class: 'pipe-' + stage.state,
                     style: {left: `min(${percent(from)}, 100% - 3px)`,
                             width: percent(stage.elapsed_s)}}));
}

/**
 * @param {Run} run
 * @returns {Content}
 */
function StagesTable(run) {
  const rows = run.stages.map((stage, index) => {
    const ifRan = text => stage.jobs_total ? text : null, last = stage.jobs.at(-1);
    const isPlain = stage.kind === 'plain';
    const forgotten = isPlain && stage.jobs_total > stage.jobs.length && 'its job is forgotten';
    const note = [StageUnitsText(stage), stage.reason, forgotten].filter(Boolean).join('; ');
    return {key: stage.name, cells: [
      StageLink(stage, index), State(stage.state), last && Link(JobHref(last.id), last.id),
      StageSpan(run, stage), ifRan(Seconds(stage.elapsed_s)), ifRan(Seconds(stage.cpu_s)),
      ifRan(Bytes(stage.input_bytes)), ifRan(Bytes(stage.output_bytes)),
      stage.result_bytes != null && Bytes(stage.result_bytes),
      note ? h('span', {class: 'dim'}, note) : null,
    ]};
  });
  return Table([['stage', 'main pipe-label'], ['state'], ['last job', 'nowrap'],
                [`when, in ${Seconds(run.elapsed_s)}`, 'pipe-when'], ['time', 'number'],
                ['CPU time', 'number'], ['input', 'number'], ['output', 'number'],
                ['result', 'number'], ['note', 'pipe-note']], rows);
}

// ---- rounds and batches -------------------------------------------------------------------------

/**
 * @param {Stage} stage A loop.
 * @param {number} index
 * @returns {Content}
 */
function RoundCharts({name, rounds, jobs}, index) {
  const ended = jobs.filter(job => job.round && job.state === 'succeeded')
                    .sort((a, b) => a.round - b.round);
  if (ended.length < 2) return null;
  const plot = (id, label, y, series, value) => Plot({
    id: `${id}-${index}`, label: `${label} in each round of ${name}`, type: 'line', height: 170, y,
    x: {unit: 'count', title: 'Round'},
    series: [{name: series, points: ended.map(job => [job.round, value(job)])}],
  });
  const counter = job => Number.isFinite(job.counter) ? job.counter : null;
  const unit = ended.every(job => Number.isInteger(job.counter)) ? 'count' : 'number';
  return h('div', {class: 'grid two'},
    rounds.counter &&
        plot('counter', 'The counter', {unit, title: 'Counter'}, rounds.counter, counter),
    plot('round-time', 'The time', {unit: 'seconds', title: 'Time'}, 'time of the round',
         job => job.elapsed_s));
}

/**
 * @param {Stage} stage
 * @returns {Content} What ends the loop, and which rounds or batches have no job to show.
 */
function UnitsNote({rounds, batches, jobs, jobs_total: total}) {
  const limit = rounds?.max && Counted(rounds.max, 'round'), {reused} = rounds ?? batches;
  return h('p', {class: 'dim'},
    rounds?.counter
        ? ['Repeats until ', h('code', null, rounds.counter), ` is zero, for at most ${limit}. `]
        : limit && `Repeats for ${limit}. `,
    batches?.total > 0 && `Batches in all: ${Count(batches.total)}. `,
    reused > 0 && `Reused from earlier runs: ${Count(reused)}. `,
    total > jobs.length && `The coordinator has forgotten ${Counted(total - jobs.length, 'job')}.`);
}

/**
 * @param {Stage} stage A loop or an incremental stage.
 * @param {number} index
 * @param {boolean} hasCharts
 * @param {object} route
 * @returns {Content}
 */
function UnitsPanel(stage, index, hasCharts, route) {
  const {rounds} = stage, unit = rounds ? 'round' : 'batch';
  const shown = route.query.all === stage.name ? stage.jobs : stage.jobs.slice(-kUnitRows);
  const rows = [...shown].reverse().map(job => ({key: job.id, cells: [
    Link(JobHref(job.id),
         job.round ? `round ${Count(job.round)}` : job.batch ?? 'copy of the result'),
    job.id, State(job.state),
    ...rounds?.counter ? [job.counter != null && CounterText(job.counter)] : [],
    Seconds(job.elapsed_s), Seconds(job.cpu_s), Count(job.input_files), Bytes(job.input_bytes),
    Bytes(job.output_bytes),
  ]}));
  return Panel('units-' + index, `${rounds ? 'Rounds' : 'Batches'} of ${stage.name}`, null,
    UnitsNote(stage), hasCharts && RoundCharts(stage, index),
    Table([[unit, 'main'], ['job'], ['state'],
           ...rounds?.counter ? [[rounds.counter, 'number pipe-counter']] : [], ['time', 'number'],
           ['CPU time', 'number'], ['files', 'number'], ['input', 'number'], ['output', 'number']],
          rows),
    shown.length < stage.jobs.length &&
        h('p', null, Link(RouteHref(route.path, {all: stage.name}),
                          `Show all ${Count(stage.jobs.length)} jobs`)));
}

// ---- one run ------------------------------------------------------------------------------------

/**
 * @param {Run} run
 * @returns {Content}
 */
function RunNotices(run) {
  const failed = run.stages.find(stage => stage.state === 'failed');
  const job = failed?.jobs.find(each => each.state === 'failed');
  const canContinue = run.kind === 'pipeline' && ['stopped', 'stalled'].includes(run.state);
  return [
    run.reason && Notice(failed ? 'bad' : 'warn', Capitalized(run.reason) + '.',
                         job && Link(JobHref(job.id), `See the failure of ${job.id}`),
                         canContinue && 'The same command continues the pipeline.'),
    !run.reported && Notice('info', 'Stages may be missing.',
                            'The command has not described them, as older versions do not.'),
    run.stages_omitted > 0 && Notice('info', `${Counted(run.stages_omitted, 'stage')} not shown.`,
                                     'The page and its totals cover those around the current one.'),
  ];
}

/**
 * @param {Run} run
 * @returns {Content}
 */
function RunTiles(run) {
  const {finished, total} = StagesFinished(run);
  const counts = Object.entries(run.stage_counts).filter(([, count]) => count > 0);
  return Tiles(
    Tile({id: 'stages', label: 'Stages finished', value: `${finished} of ${total}`,
          note: counts.map(([state, count]) => `${count} ${state}`).join(', ')}),
    Tile({id: 'time', label: 'Time', value: Seconds(run.elapsed_s),
          note: Counted(run.jobs_total, 'job')}),
    Tile({id: 'cpu', label: 'CPU time', value: Seconds(run.cpu_s), note: 'of all tasks'}),
    Tile({id: 'data', label: 'Input of all jobs', value: Bytes(run.input_bytes),
          note: Bytes(run.output_bytes) + ' of output'}));
}

const kPipelinePage = {
  title: run => run.missing ? 'no such run' : `${run.name} ${run.state}`,
  ended: run => run.missing ? run.isGone : run.state !== 'running' && run.state !== 'stalled',
  load: async route => {
    route.openedAt ??= Date.now();
    const run = await api.pipeline(route.id);
    // A new run may take a moment to appear. After five seconds, the page polls less often.
    if (!run) return {missing: true, isGone: Date.now() - route.openedAt > 5000};
    // The id of a job leads here too, but only until the coordinator forgets that job.
    if (run.id !== route.id && location.pathname === route.path) {
      Object.assign(route, {id: run.id, path: PipelineHref(run.id)});
      history.replaceState(null, '', RouteHref(route.path, route.query));
    }
    return run;
  },
  view: (run, route) => {
    const trail = [Link(RouteHref('/pipelines'), 'Pipelines')];
    if (run.missing) {
      return [PageHeader({title: `There is no run ${route.id}`, trail, testId: 'pipeline-title'}),
              h('p', null, 'The coordinator may have forgotten all of its jobs.')];
    }
    const loops = run.stages.filter(stage => stage.rounds && stage.jobs.length > 1)
                            .slice(0, kLoopsWithCharts);
    return [
      PageHeader({
        title: run.name, testId: 'pipeline-title', trail,
        badge: State(run.state, {'data-testid': 'pipeline-state'}),
        facts: [`${run.kind} of ${run.user}`, ['started ', When(run.started_at)],
                run.output && ['output ', h('code', null, run.output)],
                run.output && Link(RouteHref('/pipelines', {output: run.output}),
                                   'all runs with this output')],
        actions: JsonLink(route.path, 'the pipeline'),
      }),
      h('div', {key: 'notices', class: 'pipe-notices'}, RunNotices(run)), RunTiles(run),
      Panel('graph', 'Graph', null, StageGraph(run.stages, StageBox)),
      Panel('stages', 'Stages', null, StagesTable(run)),
      run.stages.map((stage, index) =>
          HasUnits(stage) && UnitsPanel(stage, index, loops.includes(stage), route)),
    ];
  },
};

// The layout of the graph depends on the width, and the page of an ended run is seldom refreshed.
let graphResizeTimer = 0;
window.addEventListener('resize', () => {
  clearTimeout(graphResizeTimer);
  graphResizeTimer = setTimeout(() => route.page === kPipelinePage && Refresh(), 150);
});
