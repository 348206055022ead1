// The counters of a job or a task.
'use strict';
/* global kCounterMeanings */

const kCounterRows = 200;
const kCounterWords = {cpu: 'CPU', cr: 'CR', utf8: 'UTF-8', non: 'non-'};

/**
 * A counter of doubles keeps all its digits. Infinities and NaN arrive as text.
 * @param {number|string} value
 * @returns {string}
 */
function CounterText(value) {
  const isCount =
      typeof value === 'number' && Number.isInteger(value) && Math.abs(value) <= 2 ** 63;
  return isCount ? Count(value) : String(value);
}

/**
 * @param {string} name Without "mr.". Its last word may be its unit.
 * @param {number} value
 * @returns {Content[]} The cells of its row.
 */
function EngineCounterCells(name, value) {
  const title = name.replace(/_bytes$/, '').replace(/_ms$/, '_time').split('_')
      .map(word => kCounterWords[word] ?? word).join(' ').replace('- ', '-');
  const exact = CounterText(value);
  const shown = name.endsWith('_bytes') ? h('span', {title: exact + ' bytes'}, Bytes(value))
      : name.endsWith('_ms') ? h('span', {title: exact + ' ms'}, Seconds(value / 1000)) : exact;
  const meaning = kCounterMeanings['mr.' + name]?.replace(', in milliseconds', '');
  return [Capitalized(title), shown, h('span', {class: 'dim'}, meaning),
          h('code', {class: 'dim'}, 'mr.' + name)];
}

/**
 * The job's own counters, then the engine's in the order in which the data flows.
 * @param {{user?: object, engine?: object}=} counters
 * @returns {Content}
 */
function Counters(counters) {
  const own = Object.entries(counters?.user ?? {}), engine = Object.entries(counters?.engine ?? {});
  if (!own.length && !engine.length) return Empty('No task has reported counters.');
  const order = Object.keys(kCounterMeanings);
  engine.sort(([a], [b]) => order.indexOf('mr.' + a) - order.indexOf('mr.' + b));
  const ownRows =
      own.slice(0, kCounterRows).map(([key, value]) => ({key, cells: [key, CounterText(value)]}));
  return [
    own.length > 0 &&
        Table([['your counter', 'main'], ['value', 'number']], ownRows, {class: 'counters own'}),
    own.length > kCounterRows && Empty(`and ${Count(own.length - kCounterRows)} more`),
    engine.length > 0 && Table(
        [['engine counter', 'main'], ['value', 'number'], ['meaning', 'wide'], ['name', 'name']],
        engine.map(([key, value]) => ({key, cells: EngineCounterCells(key, value)})),
        {class: 'counters'}),
  ];
}
