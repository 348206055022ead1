// Line and area charts, and histograms.
'use strict';

/**
 * @typedef {object} Series
 * @property {string} name
 * @property {Array<[number, ?number]>} points In ascending x. A null leaves a gap.
 * @property {string=} colour A design token.
 * @property {boolean=} limit A capacity: grey, dashed, and neither filled nor stacked.
 * @property {boolean=} stepped
 */

// Lines differ in their pattern as well as in their colour.
const kDashes = [[], [6, 3], [2, 2], [8, 3, 2, 3], [12, 4], [2, 5]];

/**
 * @param {Series[]} series
 * @returns {Array<Series & {dash: number[]}>} Each with its colour and pattern.
 */
function StyledSeries(series) {
  let count = 0;
  return series.map(each => {
    if (each.limit) return {colour: 'dim', dash: [4, 4], ...each};
    const index = count++ % kDashes.length;
    return {...each, colour: each.colour ?? `series-${index + 1}`, dash: kDashes[index]};
  });
}

/**
 * @param {Series & {dash: number[]}} series
 * @returns {Content}
 */
function SeriesKey({name, colour, dash}) {
  const style = {stroke: `var(--${colour})`};
  return h('span', {class: 'key'},
           h('svg', {viewBox: '0 0 18 8', 'aria-hidden': 'true', style},
             h('path', {d: 'M0 4h18', 'stroke-dasharray': dash.join(' ') || null})), name);
}

/**
 * @param {number[]} values
 * @param {number} wanted
 * @returns {number} The index of the closest value.
 */
function NearestIndex(values, wanted) {
  const distance = i => Math.abs(values[i] - wanted);
  return values.reduce((best, _, i) => distance(i) < distance(best) ? i : best, 0);
}

/**
 * The Chart.js datasets of `series`, and their largest value within `range`.
 * @param {Array<Series & {dash: number[]}>} series
 * @param {'line'|'area'|'stacked'} type
 * @param {Interval} range
 * @returns {{datasets: object[], largest: number}}
 */
function LineDatasets(series, type, [from, to]) {
  const sums = new Map();
  let largest = 0;
  /** @type {string|number} What an area is filled down to: the axis, or a dataset. */
  let below = 'origin';
  const datasets = series.map(({points, colour, dash, limit, stepped}, index) => {
    const stacks = type === 'stacked' && !limit;
    const data = points.map(([x, value], i) => {
      const y = value == null ? NaN : value + (stacks ? sums.get(x) ?? 0 : 0);
      if (stacks && value != null) sums.set(x, y);
      // The line also runs to the first point beyond each edge.
      const visible = (points[i + 1]?.[0] ?? x) >= from && (points[i - 1]?.[0] ?? x) <= to;
      if (visible && y > largest) largest = y;
      return {x, y};
    });
    const fill = type !== 'line' && !limit && below;
    if (stacks) below = index;
    return {
      data, fill, stepped, borderDash: dash, borderWidth: limit ? 1 : 1.75,
      borderJoinStyle: 'round', borderColor: StyleColour(colour),
      backgroundColor: StyleColour(colour) + (stacks ? '55' : '26'),
      pointBackgroundColor: StyleColour(colour), clip: {left: 0, right: 0, top: 2, bottom: 2},
      // A value between two gaps has no line.
      pointRadius: points.map((_, i) => (points[i - 1]?.[1] ?? points[i + 1]?.[1]) == null ? 2 : 0),
    };
  });
  return {datasets, largest};
}

/**
 * A chart of one or more series.
 * @param {{id: string, label: string, type?: 'line'|'area'|'stacked', x?: Axis, y: Axis,
 *          series: Series[], height?: number}} options Times are Unix milliseconds.
 * @returns {Content}
 */
function Plot({id, label, type = 'line', x: givenX, y, series: givenSeries, height = 180}) {
  const series = StyledSeries(givenSeries);
  const xs = [...new Set(series.flatMap(({points}) => points.map(([value]) => value)))]
      .sort((a, b) => a - b);
  if (!xs.length) return Empty('No measurements yet.');
  const unit = givenX?.unit ?? 'time', least = unit === 'time' ? 5000 : 1e-3;
  const max = givenX?.max ?? xs.at(-1), min = Math.min(givenX?.min ?? xs[0], max - least);
  const x = {unit, title: givenX?.title ?? 'Time of day', min, max};
  return ChartFrame({
    id, label, x, y, series, height, leastSpan: Math.max(least, 2 * (max - min) / xs.length),
    legend: series.map(SeriesKey),
    build: range => {
      const {datasets, largest} = LineDatasets(series, type, range);
      return {datasets, y: ValueScale(y, largest)};
    },
    // The cursor is a value of x, so it stays with its sample while the history moves.
    pick: value => xs[NearestIndex(xs, value)],
    move: (cursor, key, [, to]) => {
      const step = cursor === null ? 0 : {ArrowLeft: -1, ArrowRight: 1}[key] ?? 0;
      return xs[NearestIndex(xs, cursor ?? to) + step] ?? cursor;
    },
    describe: cursor => ({
      x: [cursor, cursor],
      content: [h('strong', null, ValueText(unit, cursor)), series.map(each => {
        const value = each.points.find(([at]) => at === cursor)?.[1];
        return value != null && h('p', null, SeriesKey(each), ' ',
                                  h('b', null, ValueText(y.unit, value)));
      })],
    }),
  });
}

/**
 * @param {{id: string, label: string, x: Axis, counted: string, colour: string, legend: Content,
 *          histogram: {edges: number[], counts: number[]}}} options `counted`: a singular noun.
 * @returns {Content}
 */
function HistogramChart({id, label, x, counted, colour, histogram, legend}) {
  const {edges, counts} = histogram, width = edges[1] - edges[0];
  const filled = [...counts.keys()].filter(i => counts[i] > 0);
  const middles = filled.map(i => (edges[i] + edges[i + 1]) / 2);
  return ChartFrame({
    id, label, x: {...x, min: edges[0], max: edges.at(-1)}, height: 180, leastSpan: 2 * width,
    legend, version: [histogram],
    build: ([from, to]) => {
      const visible = filled.filter(i => edges[i + 1] > from && edges[i] < to);
      const y = ValueScale({unit: 'count', title: Capitalized(counted) + 's'},
                           Math.max(0, ...visible.map(i => counts[i])));
      // Even a single task must be visible beside thousands.
      const data = counts.map((count, i) => ({x: (edges[i] + edges[i + 1]) / 2,
                                              y: count && Math.max(count, y.max / 50)}));
      return {y, datasets: [{type: 'bar', data, backgroundColor: StyleColour(colour), clip: 0,
                             categoryPercentage: 1, barPercentage: 0.88}]};
    },
    pick: value => filled[NearestIndex(middles, value)] ?? null,
    move: (cursor, key, [from]) => {
      if (cursor === null) return filled[NearestIndex(middles, from)] ?? null;
      return filled[filled.indexOf(cursor) + ({ArrowLeft: -1, ArrowRight: 1}[key] ?? 0)] ?? cursor;
    },
    describe: i => ({
      x: [edges[i], edges[i + 1]],
      content: [h('strong', null, Counted(counts[i], counted)),
                h('p', null, edges.slice(i, i + 2).map(at => ValueText(x.unit, at)).join(' to '))],
    }),
  });
}
