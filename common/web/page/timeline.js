// The timeline of a job: a lane for each slot, with the attempts that ran there. The coordinator
// reduces any number of attempts to the rectangles that fit on kTimelineColumns. A zoom first
// stretches those, and then asks for the visible range in full detail.
'use strict';

/** @typedef {[number, number, string, string?]} Rect First and end column, kind, attempt. */
/** @typedef {{worker: string, lane: number, rects: Rect[]}} Lane */
/** @typedef {{from: string, to: string, lanes: Lane[]}} TimelineData */

// The same for all viewers, so that they share the coordinator's work. A report has this width too.
const kTimelineColumns = 1200;
const kDetailDelayMs = 150;
const kLanesPixelsMax = 560;

// In the order of painting. Each state has a hatching of its own: the directions of its lines.
const kAttemptKinds = {
  map: {text: 'map'}, reduce: {text: 'reduce'}, finish: {text: 'finish'},
  backup: {text: 'backup attempt', lines: ['|']}, killed: {text: 'killed', lines: ['/']},
  lost: {text: 'lost with its worker', lines: ['\\']}, failed: {text: 'failed', lines: ['/', '\\']},
};

// The zoomed range as a query, and the last answer for such a query.
const timelineDetail = {query: null, data: null, timer: 0};

/**
 * @param {string} job
 * @returns {Promise<void>}
 */
async function LoadTimelineDetail(job) {
  const {query} = timelineDetail;
  const data = query && await api.timeline(job, query);
  if (timelineDetail.query === query) timelineDetail.data = data;
}

/**
 * @param {string} job
 * @param {?Interval} rangeMs In Unix milliseconds; null for the whole job.
 */
function ZoomTimeline(job, rangeMs) {
  clearTimeout(timelineDetail.timer);
  if (timelineDetail.query) answers.delete(ApiUrl(JobPath(job, '/timeline'), timelineDetail.query));
  timelineDetail.query = rangeMs && !saved
      ? {from: new Date(Math.floor(rangeMs[0])).toISOString(),
         to: new Date(Math.ceil(rangeMs[1])).toISOString(), width: kTimelineColumns} : null;
  if (!timelineDetail.query) return;
  // After an error the stretched picture stays, and the next refresh asks again.
  timelineDetail.timer =
      setTimeout(() => LoadTimelineDetail(job).then(ShowAgain, () => {}), kDetailDelayMs);
}

/** For a new page. */
function ForgetTimelineDetail() {
  clearTimeout(timelineDetail.timer);
  Object.assign(timelineDetail, {query: null, data: null});
}

/**
 * @param {CanvasRenderingContext2D} context
 * @param {string} kind
 * @returns {string|CanvasPattern}
 */
function KindFill(context, kind) {
  const {lines} = kAttemptKinds[kind], colour = StyleColour(kind);
  if (!lines) return colour;
  const tile = document.createElement('canvas'), pen = tile.getContext('2d');
  tile.width = tile.height = 6;
  pen.fillStyle = colour;
  pen.fillRect(0, 0, 6, 6);
  pen.strokeStyle = StyleColour('card');
  const paths = {'|': 'M2.5 0v6', '/': 'M0 6L6 0', '\\': 'M0 0L6 6'};
  pen.lineWidth = 1.5 / lines.length;
  pen.stroke(new Path2D(lines.map(line => paths[line]).join('')));
  return context.createPattern(tile, 'repeat');
}

/**
 * @param {string} kind
 * @returns {Content}
 */
function KindKey(kind) {
  const draw = canvas => {
    const context = canvas.getContext('2d');
    context.fillStyle = KindFill(context, kind);
    context.fillRect(0, 0, canvas.width, canvas.height);
  };
  return h('span', {key: kind, class: 'key'},
           h('canvas', {width: 18, height: 12, 'aria-hidden': 'true', draw}),
           kAttemptKinds[kind].text);
}

/**
 * After a restart, the coordinator no longer knows where some attempts ran.
 * @param {Lane} lane
 * @returns {string}
 */
function LaneWorker(lane) { return lane.worker || 'unknown'; }

/**
 * @param {Lane[]} lanes
 * @returns {Array<{name: string, first: number, count: number}>} The lanes of each worker.
 */
function WorkerBands(lanes) {
  const bands = [];
  lanes.forEach((lane, first) => {
    if (lane.worker === lanes[first - 1]?.worker) ++bands.at(-1).count;
    else bands.push({name: LaneWorker(lane), first, count: 1});
  });
  return bands;
}

/**
 * The Chart.js scale of the lanes, with as many names of workers as fit.
 * @param {Lane[]} lanes
 * @param {number} lanePixels
 * @returns {object}
 */
function LaneScale(lanes, lanePixels) {
  const named = new Map();
  let last = -Infinity;
  for (const {name, first, count} of WorkerBands(lanes)) {
    const middle = first + count / 2;
    if ((middle - last) * lanePixels < 14) continue;
    named.set(middle, [...Visible(name)]);
    last = middle;
  }
  const color = StyleColour('dim');
  return {
    type: 'linear', min: 0, max: lanes.length, reverse: true,
    title: {display: true, text: 'Worker', color, padding: 0},
    grid: {display: false, tickLength: 2, borderColor: StyleColour('line')},
    afterBuildTicks: scale => { scale.ticks = [...named.keys()].map(value => ({value})); },
    ticks: {color, autoSkip: false, callback(value) {
      // Names of machines tend to differ at their end.
      const name = named.get(value), half = this.chart.width < 500 ? 4 : 10;
      if (name.length <= 2 * half + 1) return name.join('');
      return [...name.slice(0, half), '…', ...name.slice(-half)].join('');
    }},
  };
}

/**
 * @param {Chart} chart
 * @param {Lane[]} lanes
 * @param {function(number): number} secondsAt The time of a column.
 */
function PaintLanes({ctx: context, chartArea: area, scales: {x}}, lanes, secondsAt) {
  const pitch = area.height / lanes.length, gap = pitch >= 12 ? 2 : pitch >= 4 ? 1 : 0;
  const origin = x.getPixelForValue(secondsAt(0));
  const perColumn = (x.getPixelForValue(secondsAt(kTimelineColumns)) - origin) / kTimelineColumns;
  context.save();
  context.beginPath();
  context.rect(area.left, area.top, area.width, area.height);
  context.clip();
  context.fillStyle = StyleColour('lost') + '14';
  WorkerBands(lanes).forEach(({first, count}, i) => {
    if (i % 2 === 0)
      context.fillRect(area.left, area.top + first * pitch, area.width, count * pitch);
  });
  const labels = [];
  for (const [kind, {lines}] of Object.entries(kAttemptKinds)) {
    context.fillStyle = KindFill(context, kind);
    const least = kind === 'failed' ? 4 : 1;  // one failure stays visible among 100,000 attempts
    lanes.forEach(({rects}, i) => {
      const top = area.top + i * pitch + gap / 2, height = Math.max(least, pitch - gap);
      for (const [begin, end, itsKind, attempt] of rects) {
        if (itsKind !== kind) continue;
        const from = origin + begin * perColumn, to = origin + end * perColumn;
        if (to <= area.left || from >= area.right) continue;
        // Round to whole pixels, or antialiasing leaves pale seams between neighbours.
        const left = Math.floor(Math.max(area.left, from));
        const width = Math.floor(Math.min(area.right, to)) - left;
        context.fillRect(left, top, Math.max(least, width > 3 ? width - 1 : width), height);
        if (attempt && !lines && height >= 12 && width >= 24)
          labels.push([ShortTask(attempt), left + 4, top + height / 2 + 0.5, width - 8]);
      }
    });
  }
  context.fillStyle = StyleColour('card');
  context.font = `10px ${getComputedStyle(document.body).fontFamily}`;
  context.textBaseline = 'middle';
  for (const [text, left, middle, room] of labels)
    if (context.measureText(text).width <= room) context.fillText(text, left, middle);
  context.restore();
}

/**
 * The busy time of each worker as text, for those who cannot see the picture.
 * @param {Lane[]} lanes
 * @returns {Content}
 */
function TimelineTable(lanes) {
  const kRows = 100, bands = WorkerBands(lanes);
  const rows = bands.slice(0, kRows).map(({name, first, count}) => {
    const columns = lanes.slice(first, first + count).flatMap(lane => lane.rects)
        .reduce((sum, [begin, end]) => sum + end - begin, 0);
    return {key: first, cells: [lanes[first].worker ? WorkerLink(name) : name, count,
                                Percent(columns / kTimelineColumns / count)]};
  });
  return h('details', null, h('summary', {class: 'small'}, 'Busy time by worker'),
           Table([['worker', 'main'], ['slots', 'number'], ['busy', 'number']], rows),
           bands.length > kRows && Empty(`and ${Count(bands.length - kRows)} more`));
}

/**
 * @param {string} job
 * @param {TimelineData} whole
 * @returns {Content}
 */
function Timeline(job, whole) {
  const startMs = Date.parse(whole.from), seconds = time => (Date.parse(time) - startMs) / 1000;
  const unixMs = time => startMs + 1000 * time;
  const max = Math.max(0.01, seconds(whole.to)), detail = timelineDetail.data;
  const lanePixels = Math.min(22, kLanesPixelsMax / whole.lanes.length);
  // The most detailed data that covers the range.
  const sourceFor = ([from, to]) => {
    const fits = detail && seconds(detail.from) <= from + 1e-3 && seconds(detail.to) >= to - 1e-3;
    const data = fits ? detail : whole, begin = seconds(data.from);
    const perColumn = Math.max(1e-3, seconds(data.to) - begin) / kTimelineColumns;
    return {lanes: data.lanes, isDetail: fits, secondsAt: column => begin + column * perColumn};
  };
  // A cursor is a lane and a time, so it keeps its meaning when the detail arrives.
  const nearest = ({lanes, secondsAt}, lane, time) => {
    const rects = lanes[lane]?.rects ?? [];
    const distances = rects.map(([begin, end]) =>
        Math.max(secondsAt(begin) - time, time - secondsAt(end)));
    const index = distances.indexOf(Math.min(...distances));
    return {rects, index, distance: distances[index] ?? Infinity};
  };
  const kinds = new Set(whole.lanes.flatMap(lane => lane.rects.map(rect => rect[2])));
  return [ChartFrame({
    id: 'timeline', label: 'Attempts by worker and time', version: [whole, detail],
    x: {unit: 'seconds', title: 'Time since the job started', min: 0, max},
    leastSpan: saved ? max / 40 : 0.01, height: Math.ceil(lanePixels * whole.lanes.length) + 52,
    legend: Object.keys(kAttemptKinds).filter(kind => kinds.has(kind)).map(KindKey),
    build: range => ({datasets: [], y: LaneScale(sourceFor(range).lanes, lanePixels)}),
    paint: (chart, range) => {
      const {lanes, secondsAt} = sourceFor(range);
      PaintLanes(chart, lanes, secondsAt);
    },
    onZoom: range => ZoomTimeline(job, range && [unixMs(range[0]), unixMs(range[1])]),
    pick: (time, y, pixel, range) => {
      const lane = Math.floor(y);
      return nearest(sourceFor(range), lane, time).distance <= 4 * pixel ? {lane, time} : null;
    },
    move: (cursor, key, range) => {
      const source = sourceFor(range), {lanes, secondsAt} = source;
      const [down, right] = cursor ? {ArrowUp: [-1, 0], ArrowDown: [1, 0], ArrowLeft: [0, -1],
                                      ArrowRight: [0, 1]}[key] : [0, 0];
      const lane = Math.max(0, Math.min(lanes.length - 1, (cursor?.lane ?? 0) + down));
      const time = cursor?.time ?? range[0], {rects, index} = nearest(source, lane, time);
      const rect = rects[index + right] ?? rects[index];
      return {lane, time: rect ? secondsAt((rect[0] + rect[1]) / 2) : time};
    },
    describe: ({lane, time}, range) => {
      const source = sourceFor(range), {rects, index} = nearest(source, lane, time);
      const slot = source.lanes[lane];
      if (!slot) return null;
      const place = h('p', null, `${LaneWorker(slot)}, slot ${slot.lane}`);
      /** @type {Interval} */
      const y = [lane, lane + 1];
      if (index < 0) return {x: range, y, content: [h('strong', null, 'idle'), place]};
      const [begin, end, kind, attempt] = rects[index];
      /** @type {Interval} */
      const x = [source.secondsAt(begin), source.secondsAt(end)];
      const isCut = source.isDetail && (begin === 0 || end === kTimelineColumns);
      const isInstant = x[1] - x[0] < 1e-3;  // the API's times are in milliseconds
      const length = isInstant ? 'under 1 ms' : 'about ' + Seconds(x[1] - x[0]);
      return {x, y, href: attempt && TaskHref(job, ShortTask(attempt)), content: [
        h('strong', null, `${attempt ?? 'Several attempts'}: ${kAttemptKinds[kind].text}`), place,
        h('p', null, isCut ? 'reaches beyond this range' : `${length}, from ${Seconds(x[0])}`),
        !attempt && !saved && !isInstant && h('p', {class: 'dim'}, 'Zoom in to tell them apart.'),
      ]};
    },
  }), TimelineTable(whole.lanes)];
}
