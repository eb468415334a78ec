// Numbers and stored bytes as people read them.

const digits = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const utf8 = { fatal: true, ignoreBOM: true };

function scaled(value, units) {
  const [size, unit] = units.findLast(([size]) => Math.abs(value) >= size) ?? units[0];
  return `${digits.format(value / size)} ${unit}`;
}

export const count = value => value.toLocaleString('en');

export const size = bytes => scaled(bytes, ['B', 'KiB', 'MiB', 'GiB', 'TiB'].map((unit, i) => [1024 ** i, unit]));

export const duration = seconds => seconds === 0
  ? '0 s'
  : scaled(seconds, [[1e-6, 'µs'], [1e-3, 'ms'], [1, 's'], [60, 'min'], [3600, 'h'], [86400, 'd']]);

export const time = moment => new Date(moment).toLocaleString('sv');

const escaped = character => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;

/** The beginning of a byte string: as text where it is UTF-8, else with escapes. */
export function readable(bytes, most) {
  const [shown, isCut] = [bytes.slice(0, most), bytes.length > most];
  let text;
  try {
    text = new TextDecoder('utf-8', utf8).decode(Uint8Array.from(shown, byte => byte.charCodeAt(0)), { stream: isCut });
  } catch {
    text = shown.replace(/[\x80-\xff]/g, escaped);
  }
  return text.replace(/[\x00-\x08\x0b-\x1f\x7f]/g, escaped) + (isCut ? '…' : '');
}
