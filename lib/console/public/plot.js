/** Helpers for Observable Plot. The content security policy forbids its inline styles, so they are in pictures.css. */

const SVG = 'http://www.w3.org/2000/svg';

/** Creates an SVG element for which Plot has no mark, such as a pattern or a gradient. */
export function svg(name, attributes = {}, ...children) {
  const node = document.createElementNS(SVG, name);
  for (const [key, value] of Object.entries(attributes)) node.setAttribute(key, value);
  node.append(...children);
  return node;
}

/** Draws a chart that is hidden from screen readers. Its container has to provide a label. */
export function plot(options) {
  const chart = window.Plot.plot({ className: 'plot', ...options });
  for (const style of chart.querySelectorAll('style')) style.remove();
  chart.setAttribute('aria-hidden', 'true');
  return chart;
}

/** A hatch pattern, so that meaning does not depend on colour. */
export function hatch(id, colour, background, gap = 6) {
  return svg(
    'pattern',
    { id, width: gap, height: gap, patternUnits: 'userSpaceOnUse', patternTransform: 'rotate(45)' },
    svg('rect', { width: gap, height: gap, fill: background }),
    svg('line', { x1: 0.75, x2: 0.75, y2: gap, stroke: colour, 'stroke-width': 1.5 }),
  );
}

/** Returns a function that gives the container's width in whole pixels, or 0 before it is measured. */
export function widthOf(host) {
  let width = 0;
  new ResizeObserver(([{ contentRect }]) => {
    width = Math.floor(contentRect.width);
  }).observe(host);
  return () => width;
}
