// The axes of charts. Chart.js lays them out, but its ticks are round only in the decimal system:
// durations, times of day and bytes need steps of their own.
'use strict';

/** @typedef {'time'|'seconds'|'bytes'|'rate'|'share'|'count'|'number'} Unit */
/** @typedef {{unit: Unit, title?: string, min?: number, max?: number}} Axis */

const kDaySeconds = 86400;
const kClockSteps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10800, 21600,
                     43200, kDaySeconds];

/**
 * The smallest round distance between ticks that is at least `least`.
 * @param {Unit} unit
 * @param {number} least
 * @returns {number}
 */
function RoundStep(unit, least) {
  if (unit === 'time') return 1000 * RoundStep('seconds', Math.max(1, least / 1000));
  if (unit === 'seconds' && least > 1) {
    return kClockSteps.find(step => step >= least) ??
           kDaySeconds * RoundStep('count', least / kDaySeconds);
  }
  if (unit === 'bytes' || unit === 'rate') return 2 ** Math.ceil(Math.log2(Math.max(1, least)));
  const wanted = unit === 'count' ? Math.max(1, least) : least;
  const power = 10 ** Math.floor(Math.log10(wanted));
  return power * [1, 2, 5, 10].find(factor => factor * power >= wanted * (1 - 1e-9));
}

/**
 * At most `count` + 1 round values from `min` to `max`.
 * @param {Unit} unit
 * @param {number} min
 * @param {number} max
 * @param {number} count
 * @returns {number[]}
 */
function RoundTicks(unit, min, max, count) {
  if (!(max > min)) return [min];
  const step = RoundStep(unit, (max - min) / count);
  const origin = unit === 'time' ? new Date(min).setHours(0, 0, 0, 0) : 0;  // in the reader's zone
  const first = Math.ceil((min - origin) / step - 1e-9);
  const last = Math.floor((max - origin) / step + 1e-9);
  return Array.from({length: last - first + 1}, (_, i) => origin + (first + i) * step);
}

/**
 * A number without trailing zeros or the noise of floating point.
 * @param {number} value
 * @param {number=} decimals
 * @returns {string}
 */
function Decimal(value, decimals = 6) {
  return (value + 0).toLocaleString('en', {maximumFractionDigits: decimals});
}

/**
 * The labels of ticks, all in the same form.
 * @param {Unit} unit
 * @param {number[]} ticks
 * @returns {string[]}
 */
function TickLabels(unit, ticks) {
  const top = ticks.at(-1), step = ticks.length > 1 ? ticks[1] - ticks[0] : top;
  const power = Math.max(0, Math.min(5, Math.floor(Math.log2(top || 1) / 10)));
  const bytes = value => `${Decimal(value / 1024 ** power, 4)} ${kByteUnits[power]}`;
  return ticks.map({
    time: value => step >= 1000 * kDaySeconds && ticks.length > 1
        ? DateTime(value).split(',')[0] : TimeOfDay(value).slice(0, step % 60000 === 0 ? 5 : 8),
    seconds: value => top >= 120 && step >= 1 ? Clock(value)
        : top < 1 && value ? Decimal(value * 1000) + ' ms' : Decimal(value) + ' s',
    bytes: value => value ? bytes(value) : '0',
    rate: value => value ? bytes(value) + '/s' : '0',
    share: value => Decimal(100 * value) + ' %',
  }[unit] ?? (value => Decimal(value)));
}

/**
 * A value as a tooltip shows it.
 * @param {Unit} unit
 * @param {number} value
 * @returns {string}
 */
function ValueText(unit, value) {
  switch (unit) {
    case 'time': return TimeOfDay(value);
    case 'seconds': return Seconds(value);
    case 'bytes': return Bytes(value);
    case 'rate': return Bytes(value) + '/s';
    case 'share': return Decimal(100 * value, 1) + ' %';
    default: return Decimal(value, 2);
  }
}

/**
 * The value of a design token of app.css.
 * @param {string} name
 * @returns {string}
 */
function StyleColour(name) {
  return getComputedStyle(document.documentElement).getPropertyValue('--' + name).trim();
}

/**
 * The options of a Chart.js scale.
 * @param {Axis} axis With `min` and `max`.
 * @param {function(object): number} countOf How many steps fit on the scale that it is given.
 * @returns {object}
 */
function ScaleOptions({unit, title, min, max}, countOf) {
  const color = StyleColour('dim'), line = StyleColour('line');
  return {
    type: 'linear', min, max, offset: false,
    title: {display: Boolean(title), text: Visible(title ?? ''), color, padding: 2},
    grid: {color: StyleColour('grid'), borderColor: line, tickColor: line, tickLength: 5,
           offset: false},
    ticks: {color, padding: 4, maxRotation: 0, autoSkip: false, callback: () => ''},
    afterBuildTicks: scale => {
      scale.ticks = RoundTicks(unit, min, max, countOf(scale)).map(value => ({value}));
    },
    afterTickToLabelConversion: ({ticks}) => {
      const labels = TickLabels(unit, ticks.map(tick => tick.value));
      ticks.forEach((tick, i) => { tick.label = labels[i]; });
    },
  };
}

/**
 * A vertical scale from zero to the first round value that is not below `largest`.
 * @param {Axis} axis
 * @param {number} largest
 * @returns {object}
 */
function ValueScale(axis, largest) {
  const kSteps = 5;
  const top = Math.max(largest, axis.max ?? 0) || 1;
  const step = RoundStep(axis.unit, top / kSteps);
  const max = step * Math.ceil(top / step - 1e-9);
  return ScaleOptions({...axis, min: 0, max}, () => Math.round(max / step));
}
