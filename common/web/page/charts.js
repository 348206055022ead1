// The timeline, which is a canvas because it has up to a million rectangles, and histograms.
'use strict';

const kLabelWidth = 96;  // pixels left of the lanes, for the names of workers
const kHatched = new Set(['backup', 'killed', 'lost']);

function LaneHeight(lanes) { return lanes <= 40 ? 14 : lanes <= 200 ? 7 : 3; }

// How many pixels the timeline asks for. It does not change with every resize, so that answers can
// be used again.
function TimelineWidth() {
  if (saved) return 1200;  // a report has one width
  return Math.min(1600, Math.max(600, Math.floor((window.innerWidth - 160) / 100) * 100));
}

function Hatching(context, colour) {
  const tile = document.createElement('canvas');
  tile.width = tile.height = 6;
  const pen = tile.getContext('2d');
  pen.strokeStyle = colour;
  pen.lineWidth = 2;
  for (const shift of [-6, 0, 6]) {
    pen.moveTo(shift, 6);
    pen.lineTo(shift + 6, 0);
  }
  pen.stroke();
  return context.createPattern(tile, 'repeat');
}

function DrawRect(context, fills, height, y, [x0, x1, kind]) {
  const width = Math.max(1, x1 - x0), x = kLabelWidth + x0;
  context.fillStyle = fills[kind] ??= kHatched.has(kind)
      ? Hatching(context, StyleColour(kind)) : StyleColour(kind) || StyleColour('text');
  context.fillRect(x, y, width, height - 1);
  if (kind !== 'failed' || height < 14 || width < 10) return;
  context.fillStyle = StyleColour('page');
  context.fillText('✗', x + 2, y + height - 4);
}

function DrawTimeline(canvas, timeline, width, cursor) {
  const context = canvas.getContext('2d');
  if (!context) return;
  const height = LaneHeight(timeline.lanes.length), scale = window.devicePixelRatio > 1 ? 2 : 1;
  canvas.width = (kLabelWidth + width) * scale;
  canvas.height = Math.max(1, timeline.lanes.length) * height * scale;
  canvas.style.width = kLabelWidth + width + 'px';
  context.scale(scale, scale);
  context.font = '11px system-ui, sans-serif';
  const fills = {}, text = StyleColour('text'), idle = StyleColour('idle');
  let labelEnd = 0;
  timeline.lanes.forEach((lane, i) => {
    const y = i * height;
    context.fillStyle = idle;
    context.fillRect(kLabelWidth, y, width, height - 1);
    if ((height === 14 || lane.worker !== timeline.lanes[i - 1]?.worker) && y >= labelEnd) {
      context.fillStyle = text;
      const name = Visible(LaneWorker(lane));
      const slot = height === 14 ? '·' + lane.lane : '';
      context.fillText((name.length > 11 ? name.slice(0, 10) + '…' : name) + slot, 0, y + 11);
      labelEnd = y + 14;
    }
    for (const rect of lane.rects) DrawRect(context, fills, height, y, rect);
  });
  const rect = timeline.lanes[cursor?.lane]?.rects[cursor?.rect];
  if (!rect) return;
  context.strokeStyle = text;
  context.lineWidth = 2;
  context.strokeRect(kLabelWidth + rect[0], cursor.lane * height, Math.max(2, rect[1] - rect[0]),
                     height - 1);
}

// What the pointer or the keyboard has chosen: {lane, rect}, both indexes.
function RectAt(canvas, timeline, event) {
  const box = canvas.getBoundingClientRect();
  const lane = Math.floor((event.clientY - box.top) / LaneHeight(timeline.lanes.length));
  const x = event.clientX - box.left - kLabelWidth;
  const rect = timeline.lanes[lane]?.rects.findIndex(([x0, x1]) => x >= x0 && x < x1 + 1) ?? -1;
  return rect < 0 ? null : {lane, rect};
}

// Left and right change the attempt, up and down the lane.
function MoveCursor(timeline, cursor, key) {
  const step = {ArrowLeft: [0, -1], ArrowRight: [0, 1], ArrowUp: [-1, 0], ArrowDown: [1, 0]}[key];
  if (!step || !timeline.lanes.length) return null;
  if (!cursor) return {lane: 0, rect: 0};
  const lane = Math.min(timeline.lanes.length - 1, Math.max(0, cursor.lane + step[0]));
  const last = Math.max(0, timeline.lanes[lane].rects.length - 1);
  return {lane, rect: Math.min(last, Math.max(0, cursor.rect + step[1]))};
}

// The coordinator forgets with a restart where some attempts ran.
function LaneWorker(lane) { return lane.worker || 'unknown'; }

function DescribeRect(timeline, cursor, width) {
  const lane = timeline.lanes[cursor?.lane], rect = lane?.rects[cursor.rect];
  if (!rect) return lane ? `${LaneWorker(lane)}: idle` : '';
  const [x0, x1, kind, attempt] = rect;
  const span = Date.parse(timeline.to) - Date.parse(timeline.from);
  const seconds = x => span * x / width / 1000;
  return `${attempt || 'several attempts'} (${kind}) on ${LaneWorker(lane)}, slot ${lane.lane}: ` +
      `${Seconds(seconds(x1 - x0))}, from ${Seconds(seconds(x0))}`;
}

// Attempts and busy time a worker: the same as text.
function TimelineTable(timeline, width) {
  const workers = new Map();
  for (const lane of timeline.lanes) {
    const sum = workers.get(lane.worker) || {lanes: 0, rects: 0, pixels: 0};
    ++sum.lanes;
    sum.rects += lane.rects.length;
    for (const [x0, x1] of lane.rects) sum.pixels += x1 - x0;
    workers.set(lane.worker, sum);
  }
  const rows = [...workers].slice(0, 100).map(([name, sum]) => ({
    key: name,
    cells: [WorkerLink(name), sum.lanes, Count(sum.rects), Percent(sum.pixels / width / sum.lanes)],
  }));
  return Table([['worker', 'main'], ['slots', 'number'], ['bars', 'number'], ['busy', 'number']],
               rows);
}

const timelineCursor = {job: '', at: null};

function Timeline(job, timeline, width) {
  if (timelineCursor.job !== job) Object.assign(timelineCursor, {job, at: null});
  const choose = (canvas, at, note) => {
    timelineCursor.at = at;
    DrawTimeline(canvas, timeline, width, at);
    note.textContent = Visible(DescribeRect(timeline, at, width)) || ' ';
  };
  const noteOf = canvas => canvas.parentNode.nextSibling;
  const open = () => {
    const {lane, rect} = timelineCursor.at || {};
    const attempt = timeline.lanes[lane]?.rects[rect]?.[3];
    if (attempt) Navigate(TaskHref(job, ShortTask(attempt)));
  };
  const onkeydown = event => {
    if (event.key === 'Enter') return open();
    const at = MoveCursor(timeline, timelineCursor.at, event.key);
    if (!at) return;
    event.preventDefault();
    choose(event.target, at, noteOf(event.target));
  };
  const onpointermove = event => choose(event.target, RectAt(event.target, timeline, event),
                                        noteOf(event.target));
  const canvas = h('canvas', {
    tabindex: 0, role: 'img', onkeydown, onpointermove, onclick: open,
    'aria-label': 'Attempts by worker and time. The arrow keys choose an attempt, Enter opens it.',
    'aria-describedby': 'timeline-note',
    draw: node => {
      const colours = StyleColour('text');
      if (node.drawn === timeline && node.colours === colours) return;
      Object.assign(node, {drawn: timeline, colours});
      DrawTimeline(node, timeline, width, timelineCursor.at);
    },
  });
  const seconds = (Date.parse(timeline.to) - Date.parse(timeline.from)) / 1000;
  const kinds = new Set(['idle']);
  for (const lane of timeline.lanes) for (const rect of lane.rects) kinds.add(rect[2]);
  const legend = ['map', 'reduce', 'finish', 'failed', 'backup', 'killed', 'lost', 'idle']
      .filter(kind => kinds.has(kind));
  return [
    h('div', {class: 'scroll'}, canvas,
      h('p', {class: 'axis', 'aria-hidden': 'true',
              style: {marginLeft: kLabelWidth + 'px', width: width + 'px'}},
        [0, 0.25, 0.5, 0.75, 1].map(part => h('span', null, Seconds(part * seconds))))),
    h('p', {id: 'timeline-note', 'aria-live': 'polite'},
      DescribeRect(timeline, timelineCursor.at, width) || ' '),
    h('p', {class: 'legend'}, legend.map(kind => h('span', {class: 'kind ' + kind}, kind))),
    h('details', null, h('summary', null, 'as a table'), TimelineTable(timeline, width)),
  ];
}
