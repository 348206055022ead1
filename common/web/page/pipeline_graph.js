// The graph of a pipeline's stages, in a layered layout: each stage is one layer after the last
// stage that it reads. Stages are HTML, for keyboards and screen readers; SVG draws the arrows.
'use strict';

/**
 * A node in a layer: a stage, or a lane through which an earlier stage's arrows cross the layer.
 * @typedef {object} GraphSlot
 * @property {number} stage Its index, also for a lane.
 * @property {boolean} isLane
 * @property {number} layer
 * @property {GraphSlot[]} before Its neighbours in the previous layer.
 * @property {GraphSlot[]} next
 * @property {number} centre Across the direction of the arrows.
 */

const kGraphSlotsMax = 6000;
const kStageBoxHeight = 92, kLaneWidth = 6, kSlotGap = 14, kLayerGap = 44;

/**
 * @param {number[][]} after For each stage, the indexes of the earlier ones that it reads.
 * @returns {?GraphSlot[][]} Null if the graph is too large to draw.
 */
function GraphLayers(after) {
  const layers = [], tracks = [];  // of each stage: its slot, and then its lanes
  let count = 0;
  const add = (stage, layer, isLane, before) => {
    const slot = {stage, isLane, layer, before, next: [], centre: 0};
    for (const earlier of before) earlier.next.push(slot);
    (layers[layer] ??= []).push(slot);
    count += 1 + before.length;
    return slot;
  };
  for (const [stage, sources] of after.entries()) {
    const layer = Math.max(-1, ...sources.map(source => tracks[source][0].layer)) + 1;
    const before = sources.map(source => {
      const track = tracks[source];
      while (track.at(-1).layer < layer - 1 && count <= kGraphSlotsMax)
        track.push(add(source, track.at(-1).layer + 1, true, [track.at(-1)]));
      return track[layer - 1 - track[0].layer];
    });
    if (count > kGraphSlotsMax) return null;
    tracks.push([add(stage, layer, false, before)]);
  }
  return layers;
}

/**
 * Moves the slots of a layer as close to `wanted` as they can be without overlapping.
 * @param {GraphSlot[]} layer
 * @param {function(GraphSlot): number} wanted
 * @param {function(GraphSlot): number} sizeOf With the gap.
 * @param {number} extent The available space.
 * @returns {void}
 */
function PackLayer(layer, wanted, sizeOf, extent) {
  const blocks = [];  // of slots that touch; `shift` is how far they are from a tight packing
  let used = 0;
  for (const slot of layer) {
    const tight = used + sizeOf(slot) / 2;
    used += sizeOf(slot);
    let block = {shift: wanted(slot) - tight, slots: [{slot, tight}]};
    while (blocks.at(-1)?.shift > block.shift) {
      const left = blocks.pop(), slots = [...left.slots, ...block.slots];
      const sum = left.shift * left.slots.length + block.shift * block.slots.length;
      block = {shift: sum / slots.length, slots};
    }
    blocks.push(block);
  }
  for (const {shift, slots} of blocks) {
    for (const {slot, tight} of slots)
      slot.centre = tight + Math.max(0, Math.min(extent - used, shift));
  }
}

/**
 * @param {GraphSlot[][]} layers
 * @param {number} stageSize Across the direction of the arrows.
 * @returns {number} The space that the fullest layer needs.
 */
function GraphExtent(layers, stageSize) {
  return Math.max(...layers.map(layer => layer.reduce(
      (sum, slot) => sum + (slot.isLane ? kLaneWidth : stageSize) + kSlotGap, 0)));
}

/**
 * Puts each slot near its neighbours (the barycentre method), so that few arrows cross.
 * @param {GraphSlot[][]} layers
 * @param {number} stageSize
 * @returns {void}
 */
function PlaceSlots(layers, stageSize) {
  const extent = GraphExtent(layers, stageSize);
  const sizeOf = slot => (slot.isLane ? kLaneWidth : stageSize) + kSlotGap;
  for (const layer of layers) PackLayer(layer, () => extent / 2, sizeOf, extent);
  for (const side of ['before', 'next', 'before', 'next', 'before']) {
    for (const layer of side === 'before' ? layers : [...layers].reverse()) {
      const wanted = new Map(layer.map(slot => {
        const sum = slot[side].reduce((total, other) => total + other.centre, 0);
        return [slot, slot[side].length ? sum / slot[side].length : slot.centre];
      }));
      layer.sort((a, b) => wanted.get(a) - wanted.get(b));
      PackLayer(layer, slot => wanted.get(slot), sizeOf, extent);
    }
  }
}

/**
 * Left to right if that fits into `width`, otherwise in the direction that is narrower.
 * @param {number[][]} after
 * @param {number} width
 * @param {number=} wanted The width of a box in which every name fits.
 * @returns {?{width: number, height: number, boxWidth: number, boxes: number[][],
 *             arrows: Array<{line: string, head: string}>}} `boxes`: each stage's left and top.
 */
function LayOutGraph(after, width, wanted = 0) {
  const layers = GraphLayers(after);
  if (!layers?.length) return null;
  const least = 150, widest = Math.max(least, Math.min(wanted, 280));
  const widthAcross = size => layers.length * (size + kLayerGap) - kLayerGap + kSlotGap;
  const isAcross = widthAcross(least) <= Math.max(width, GraphExtent(layers, least));
  const widthWith = size => isAcross ? widthAcross(size) : GraphExtent(layers, size);
  let boxWidth = Math.max(220, widest);
  while (boxWidth > least && widthWith(boxWidth) > width) boxWidth -= 5;
  if (widthWith(boxWidth) > 1.1 * width) boxWidth = widest;  // it has to scroll anyway
  const [length, size] = isAcross ? [boxWidth, kStageBoxHeight] : [kStageBoxHeight, boxWidth];
  const gap = isAcross ? kLayerGap : kLayerGap - 12;
  PlaceSlots(layers, size);

  const start = slot => kSlotGap / 2 + slot.layer * (length + gap);
  const point = (along, across) => (isAcross ? [along, across] : [across, along]).map(Math.round);
  const boxes = [], arrows = [];
  for (const slot of layers.flat()) {
    if (!slot.isLane) boxes[slot.stage] = point(start(slot), slot.centre - size / 2);
    const tip = start(slot), end = slot.isLane ? tip : tip - 7, across = slot.centre;
    for (const from of slot.before) {
      const begin = start(from) + length, middle = (begin + end) / 2;
      const curve = `M${point(begin, from.centre)}C${point(middle, from.centre)} ` +
                    `${point(middle, across)} ${point(end, across)}`;
      const head = `M${point(tip, across)}L${point(end, across - 4)} ${point(end, across + 4)}Z`;
      arrows.push(slot.isLane
          ? {line: `${curve}L${point(tip + length, across)}`, head: ''}
          : {line: curve, head});
    }
  }
  const [right, bottom] =
      point(layers.length * (length + gap) - gap + kSlotGap, GraphExtent(layers, size));
  return {width: right, height: bottom, boxWidth, boxes, arrows};
}

/**
 * @param {Array<{name: string, after: string[], state: string}>} stages
 * @param {function(object, number): {props: object, content: Content}} describe A stage's box.
 * @returns {Content}
 */
function StageGraph(stages, describe) {
  const indexes = new Map(stages.map((stage, index) => [stage.name, index]));
  const page = document.getElementById('main').clientWidth;
  const graph = LayOutGraph(stages.map(stage => stage.after.map(name => indexes.get(name))),
                            page - (page > 700 ? 84 : 52),  // the padding of the page and the card
                            Math.max(...stages.map(stage => 9 * stage.name.length + 26)));
  if (!graph) return Empty(stages.length ? 'The graph is too large to draw.' : 'No stages.');
  const {width, height, boxWidth, boxes, arrows} = graph;
  const px = number => number + 'px';
  const paths = part => [...new Set(arrows.map(arrow => arrow[part]))].join('');
  const items = stages.map((stage, index) => {
    const {props, content} = describe(stage, index), [left, top] = boxes[index].map(px);
    const style = {left, top, width: px(boxWidth), height: px(kStageBoxHeight)};
    return h('li', {...props, key: stage.name, style}, content);
  });
  // A large graph initially scrolls to the first running or failed stage.
  const draw = region => {
    if (region.hasScrolled) return;
    region.hasScrolled = true;
    const current = stages.findIndex(({state}) => state === 'running' || state === 'failed');
    const [left, top] = boxes[Math.max(current, 0)];
    region.scrollTo(left - (region.clientWidth - boxWidth) / 2, top - region.clientHeight / 2);
  };
  return h('div', {class: 'scroll pipe-scroll', tabindex: 0, role: 'region',
                   'aria-label': 'graph of the stages', draw},
    h('div', {class: 'pipe-graph', style: {width: px(width), height: px(height)}},
      h('svg', {width, height, 'aria-hidden': 'true'},
        h('path', {class: 'pipe-lines', d: paths('line')}),
        h('path', {class: 'pipe-heads', d: paths('head')})),
      h('ol', {class: 'plain'}, items)));
}
