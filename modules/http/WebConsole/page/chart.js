// One figure over time.
import { element } from './elements.js';
import { duration } from './format.js';

function shape(tag, attributes, ...children) {
  const made = document.createElementNS('http://www.w3.org/2000/svg', tag);
  Object.entries(attributes).forEach(([name, value]) => made.setAttribute(name, value));
  made.append(...children);
  return made;
}

export function chart(title, samples, name, format) {
  const values = samples.map(sample => sample[name]);
  const highest = Math.max(...values);
  const span = samples.at(-1).at - samples[0].at;
  const points = samples.map(({ at }, i) => `${(at - samples[0].at) / (span || 1)},${1 - values[i] / (highest || 1)}`).join(' ');
  return element('figure', { className: 'card' },
    element('figcaption', {}, title, element('strong', {}, format(values.at(-1)))),
    shape('svg', { viewBox: '0 0 1 1', preserveAspectRatio: 'none', 'aria-hidden': true },
      shape('polygon', { points: span > 0 ? `0,1 ${points} 1,1` : '' }), shape('polyline', { points })),
    element('small', { className: 'quiet' }, `peak ${format(highest)} in the last ${duration(Math.round(span / 1000))}`));
}
