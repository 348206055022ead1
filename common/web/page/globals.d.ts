// For the type checker: what the build adds to the page's scripts. Browsers never get this file.

/** The part of Chart.js that the page uses. */
declare class Chart {
  static defaults: {font: {family: string, size: number}};
  constructor(canvas: HTMLCanvasElement, config: object);
  ctx: CanvasRenderingContext2D;
  width: number;
  chartArea: Record<'left'|'right'|'top'|'bottom'|'width'|'height', number>;
  scales: Record<'x'|'y', {
    getPixelForValue(value: number): number,
    getValueForPixel(pixel: number): number,
  }>;
  data: {datasets: object[]};
  options: object;
  update(): void;
  destroy(): void;
}

/** By the counter's name. page.cc generates it from common/wire/engine_counters.h. */
declare const kCounterMeanings: Record<string, string>;

/** What h() takes as a child. A JSDoc type cannot refer to itself. */
type Content =
    {tag: string, props: object, children: Content[]}|string|number|boolean|null|Content[];
