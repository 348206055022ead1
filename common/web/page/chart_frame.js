// What all charts share: a Chart.js canvas that survives refreshes, a tooltip, and zoom along the
// x axis by mouse, touch and keyboard. The tooltip and its marker are elements above the canvas, so
// moving the pointer draws nothing, and screen readers can read the values.
'use strict';
/* global Chart */

/** @typedef {[number, number]} Interval */
/**
 * @typedef {object} Tip
 * @property {Interval} x What to mark, in values of the x axis.
 * @property {Interval=} y The same for the y axis; without it, the whole height.
 * @property {Content} content
 * @property {string=} href Where a click or Enter leads.
 */
/**
 * @typedef {object} ChartSpec
 * @property {string} id Unique on its page.
 * @property {string} label For screen readers.
 * @property {Axis} x With `min` and `max`.
 * @property {Axis=} y
 * @property {Series[]=} series With `y`, the data of a line chart, for inspection.
 * @property {number} leastSpan The limit of the zoom.
 * @property {number} height In pixels.
 * @property {Content=} legend
 * @property {Array=} version If given, the chart is drawn again only when one of these changes.
 * @property {function(Interval): {datasets: object[], y: object}} build Datasets and the y scale.
 * @property {function(Chart, Interval): void=} paint Draws more on the canvas.
 * @property {function(number, number, number, Interval): *} pick The cursor for the values x and y,
 *     or null. The third argument is the width of a pixel.
 * @property {function(*, string, Interval): *} move The cursor after an arrow key.
 * @property {function(*, Interval): ?Tip} describe
 * @property {function(?Interval): void=} onZoom
 */

const kDragPixels = 6;  // a shorter drag is a click
const kTickPixels = 68;
const plots = new Set();

class PlotState {
  /** @param {HTMLCanvasElement} canvas */
  constructor(canvas) {
    this.canvas = canvas;
    /** @type {?Interval} */
    this.zoom = null;
    this.cursor = null;
    this.pointers = new Map();  // those that are down, by id: their x in pixels
    this.drag = null;
    plots.add(this);
    canvas.addEventListener('wheel', event => this.onWheel(event), {passive: false});
    Object.assign(canvas, {
      onpointerdown: event => this.onDown(event),
      onpointermove: event => this.onMove(event),
      onpointerup: event => this.onUp(event),
      onpointercancel: () => this.endDrag(),
      onpointerleave: event => event.pointerType === 'touch' || this.point(null),
      onblur: () => this.point(null),
      ondblclick: () => this.setZoom(null),
      onkeydown: event => this.onKey(event),
    });
  }

  /** @returns {Interval} What the x axis shows. */
  get range() { return this.zoom ?? [this.spec.x.min, this.spec.x.max]; }

  /**
   * @param {string} name A class.
   * @returns {HTMLElement}
   */
  part(name) { return this.canvas.closest('figure').querySelector('.' + name); }

  /** @param {ChartSpec} spec */
  update(spec) {
    const colour = StyleColour('card');
    const same =
        colour === this.colour && spec.version?.every((v, i) => v === this.spec.version[i]);
    this.spec = spec;
    this.colour = colour;
    if (this.zoom && this.zoom[1] <= spec.x.min) this.zoom = null;  // the history has moved on
    if (!same) this.draw();
    this.showTip();
  }

  draw() {
    const [min, max] = this.range;
    const {datasets, y} = this.spec.build(this.range);
    const steps = scale => Math.max(2, Math.floor(scale.chart.width / kTickPixels) - 1);
    const options = {
      animation: false, maintainAspectRatio: false, parsing: false, events: [],
      layout: {padding: {top: 4, right: 8}},
      plugins: {legend: false, tooltip: false},
      scales: {x: ScaleOptions({...this.spec.x, min, max}, steps), y},
    };
    this.part('zoom').classList.toggle('zoomed', this.zoom !== null);
    if (this.chart) {
      this.chart.data.datasets = datasets;
      this.chart.options = options;
      this.chart.update();
      return;
    }
    Chart.defaults.font.family = getComputedStyle(document.body).fontFamily;
    Chart.defaults.font.size = 11;
    const beforeDatasetsDraw = chart => { this.spec.paint?.(chart, this.range); };
    const plugins = [{id: 'paint', beforeDatasetsDraw}];
    this.chart = new Chart(this.canvas, {type: 'line', data: {datasets}, options, plugins});
  }

  /** @param {?Interval} wanted It is moved and cut to fit the data; null shows everything. */
  setZoom(wanted) {
    const {x: {min, max}, leastSpan} = this.spec;
    const span = wanted ? Math.max(leastSpan, wanted[1] - wanted[0]) : Infinity;
    if (span >= (max - min) * (1 - 1e-9)) {
      this.zoom = null;
    } else {
      const from = Math.max(min, Math.min(max - span, (wanted[0] + wanted[1] - span) / 2));
      this.zoom = [from, from + span];
    }
    this.draw();
    this.showTip();
    this.spec.onZoom?.(this.zoom);
  }

  /**
   * @param {number} factor Below 1 zooms in.
   * @param {number=} around The value that stays in its place; by default the cursor or the middle.
   */
  zoomBy(factor, around) {
    const [from, to] = this.range;
    const chosen = this.tip()?.x ?? this.range;
    const fixed = around ?? (Math.max(from, chosen[0]) + Math.min(to, chosen[1])) / 2;
    const scale = Math.max(factor, this.spec.leastSpan / (to - from));
    this.setZoom([fixed - (fixed - from) * scale, fixed + (to - fixed) * scale]);
  }

  /** @param {number} share Of the visible range. */
  pan(share) {
    const [from, to] = this.range;
    const shift = share * (to - from);
    this.setZoom([from + shift, to + shift]);
  }

  /** @returns {?Tip} */
  tip() { return this.cursor === null ? null : this.spec.describe(this.cursor, this.range); }

  /** @param {*} cursor */
  point(cursor) {
    this.cursor = cursor;
    this.showTip();
  }

  /**
   * Puts the marker over the values given.
   * @param {Interval} xs
   * @param {Interval=} ys
   * @returns {{left: number, right: number, top: number}} In pixels.
   */
  mark(xs, ys) {
    const {chartArea: area, scales: {x, y}} = this.chart;
    const [left, right] =
        xs.map(value => Math.max(area.left, Math.min(area.right, x.getPixelForValue(value))));
    const [top, bottom] = ys?.map(value => y.getPixelForValue(value)) ?? [area.top, area.bottom];
    const marker = this.part('marker');
    marker.hidden = false;
    Object.assign(marker.style, {left: left + 'px', width: right - left + 'px', top: top + 'px',
                                 height: bottom - top + 'px'});
    return {left, right, top};
  }

  showTip() {
    const box = this.part('tooltip'), tip = this.tip(), [from, to] = this.range;
    const shown = tip && !this.drag?.moved && tip.x[1] >= from && tip.x[0] <= to;
    // Screen readers hear what the keys choose, but not every move of a pointer.
    box.setAttribute('aria-live', this.canvas.matches(':focus-visible') ? 'polite' : 'off');
    Patch(box, shown ? [h('div', null, tip.content)] : []);
    this.canvas.style.cursor = shown && tip.href ? 'pointer' : '';
    this.part('marker').hidden = !this.drag?.selected;
    if (this.drag?.selected) this.mark(this.drag.selected);
    if (!shown) return;
    const {left, right, top} = this.mark(tip.x, tip.y), width = box.offsetWidth;
    const beside = right + 8 + width <= this.chart.width ? right + 8 : left - 8 - width;
    const above = Math.min((left + right - width) / 2, this.chart.width - width);
    box.style.left = Math.max(0, tip.y ? above : beside) + 'px';
    box.style.top = (tip.y ? top - box.offsetHeight - 4 : top) + 'px';
  }

  /**
   * @param {number} pixel From the left of the canvas.
   * @returns {number}
   */
  valueAt(pixel) {
    const [from, to] = this.range;
    return Math.max(from, Math.min(to, this.chart.scales.x.getValueForPixel(pixel)));
  }

  /** @param {PointerEvent} event */
  pointAt({offsetX, offsetY}) {
    const {chartArea: area, scales: {y}} = this.chart, [from, to] = this.range;
    const inside = offsetX >= area.left && offsetY >= area.top && offsetY <= area.bottom;
    this.point(inside ? this.spec.pick(this.valueAt(offsetX), y.getValueForPixel(offsetY),
                                       (to - from) / area.width, this.range) : null);
  }

  /** @param {PointerEvent} event */
  onDown(event) {
    if (event.button !== 0) return;
    this.canvas.setPointerCapture(event.pointerId);
    this.pointers.set(event.pointerId, event.offsetX);
    const pans = event.shiftKey || (event.pointerType === 'touch' && this.zoom !== null);
    this.drag = {start: event.offsetX, pans, moved: this.pointers.size > 1, selected: null};
  }

  /** @param {PointerEvent} event */
  onMove(event) {
    const {drag, pointers} = this, before = pointers.get(event.pointerId), now = event.offsetX;
    if (!drag || before === undefined) return this.pointAt(event);
    pointers.set(event.pointerId, now);
    drag.moved ||= Math.abs(now - drag.start) >= kDragPixels;
    const other = [...pointers].find(([id]) => id !== event.pointerId)?.[1];
    if (other !== undefined) {
      const gap = pixel => Math.max(kDragPixels, Math.abs(pixel - other));
      this.zoomBy(gap(before) / gap(now), this.valueAt(other));
    } else if (drag.moved && drag.pans) {
      this.pan((before - now) / this.chart.chartArea.width);
    } else if (drag.moved) {
      drag.selected = [Math.min(drag.start, now), Math.max(drag.start, now)].map(
          pixel => this.valueAt(pixel));
      this.showTip();
    }
  }

  /** @param {PointerEvent} event */
  onUp(event) {
    const {drag} = this, before = this.tip()?.href;
    this.endDrag();
    if (drag?.selected) this.setZoom(drag.selected);
    if (!drag || drag.moved) return;
    this.pointAt(event);
    // A finger cannot hover, so its first tap shows the tooltip and its second opens the link.
    if (before && before === this.tip()?.href) Navigate(before);
  }

  endDrag() {
    this.pointers.clear();
    this.drag = null;
    this.showTip();
  }

  /** @param {WheelEvent} event Without Ctrl, it scrolls the page. A touchpad's pinch has Ctrl. */
  onWheel(event) {
    if (!event.ctrlKey && !event.metaKey) return;
    event.preventDefault();
    this.zoomBy(2 ** Math.max(-0.5, Math.min(0.5, event.deltaY / 50)), this.valueAt(event.offsetX));
  }

  /** @param {string} key An arrow key. The visible range follows the cursor. */
  step(key) {
    this.point(this.spec.move(this.cursor, key, this.range));
    const [from, to] = this.range, [begin, end] = this.tip()?.x ?? this.range;
    if (end < from || begin > to) this.pan((begin - (from + to) / 2) / (to - from));
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const {key, shiftKey} = event, href = this.tip()?.href;
    const direction = {ArrowLeft: -1, ArrowRight: 1}[key];
    if (direction && shiftKey) this.pan(direction / 4);
    else if (key.startsWith('Arrow')) this.step(key);
    else if (key === '+' || key === '=') this.zoomBy(0.5);
    else if (key === '-') this.zoomBy(2);
    else if (key === '0') this.setZoom(null);
    else if (key === 'Escape') this.point(null);
    else if (key === 'Enter' && href) Navigate(href);
    else return;
    event.preventDefault();
  }
}

/** Chart.js holds on to a chart until it is destroyed. */
function DestroyRemovedPlots() {
  for (const plot of plots) {
    if (plot.canvas.isConnected) continue;
    plot.chart?.destroy();
    plots.delete(plot);
  }
}

/**
 * @param {ChartSpec} spec
 * @returns {Content}
 */
function ChartFrame(spec) {
  const button = (name, text, label, act) => h('button', {
    class: name, 'aria-label': `${label}: ${spec.label}`, title: label,
    onclick: ({target}) => act(target.closest('figure').querySelector('.plot canvas').plot),
  }, text);
  const reset = plot => {
    plot.setZoom(null);
    plot.canvas.focus();  // the button disappears
  };
  const draw = figure => {
    const canvas = figure.querySelector('.plot canvas');
    (canvas.plot ??= new PlotState(canvas)).update(spec);
  };
  return h('figure', {key: spec.id, class: 'chart', 'data-testid': 'chart-' + spec.id, draw},
    h('div', {class: 'chart-head'}, h('div', {class: 'legend'}, spec.legend),
      h('div', {class: 'zoom'}, button('reset', 'Reset', 'Reset the zoom', reset),
        button('out', '−', 'Zoom out', plot => plot.zoomBy(2)),
        button('in', '+', 'Zoom in, or drag across a range', plot => plot.zoomBy(0.5)))),
    h('div', {class: 'plot', style: {height: spec.height + 'px'}},
      h('canvas', {tabindex: 0, role: 'application', 'aria-roledescription': 'chart',
                   'aria-label': `${spec.label}. Arrow keys read values, plus and minus zoom.`}),
      h('div', {class: 'marker'}), h('div', {class: 'tooltip', keep: true})));
}
