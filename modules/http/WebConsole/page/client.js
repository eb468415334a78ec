// A connection to the node. Commands and replies hold byte strings: each character is one byte.

/** An error that the node answered. */
export class ReplyError extends Error {}

const INCOMPLETE = Symbol('incomplete');

export const toBytes = text => byteString(new TextEncoder().encode(text));

const byteString = bytes => Array.from(bytes, byte => String.fromCharCode(byte)).join('');

/** Names and values that follow each other, as pairs. */
export const pairs = list => Array.from({ length: list.length / 2 }, (_, i) => list.slice(2 * i, 2 * i + 2));

export class Client {
  #socket;
  #waiting = [];
  #received = '';
  #at = 0;

  get isOpen() {
    return this.#socket?.readyState === WebSocket.OPEN;
  }

  connect() {
    [this.#received, this.#waiting] = ['', []];
    const waiting = this.#waiting;
    this.#socket = new WebSocket(new URL('console/commands', location).href.replace(/^http/, 'ws'));
    this.#socket.binaryType = 'arraybuffer';
    this.#socket.onmessage = message => this.#take(byteString(new Uint8Array(message.data)));
    return new Promise((resolve, reject) => {
      this.#socket.onopen = resolve;
      this.#socket.onclose = () => [{ reject }, ...waiting].forEach(call => call.reject(new Error('No connection.')));
    });
  }

  ask(...words) {
    if (!this.isOpen) {
      return Promise.reject(new Error('No connection.'));
    }
    this.#socket.send(JSON.stringify(words.map(String)));
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  /** Asks in a database, whichever other parts of the page use meanwhile. */
  async askIn(database, ...words) {
    return (await Promise.all([this.ask('SELECT', database), this.ask(...words)]))[1];
  }

  #take(bytes) {
    this.#received += bytes;
    this.#at = 0;
    for (let reply; (reply = this.#read()) !== INCOMPLETE; this.#at = 0) {
      this.#received = this.#received.slice(this.#at);
      this.#waiting.shift()?.[reply instanceof ReplyError ? 'reject' : 'resolve'](reply);
    }
  }

  #read() {
    const end = this.#received.indexOf('\r\n', this.#at);
    if (end < 0) {
      return INCOMPLETE;
    }
    const [kind, line] = [this.#received[this.#at], this.#received.slice(this.#at + 1, end)];
    this.#at = end + 2;
    switch (kind) {
      case '-': return new ReplyError(line);
      case ':': return Number(line);
      case '$': return line === '-1' ? null : this.#readBulk(Number(line));
      case '*': return line === '-1' ? null : this.#readArray(Number(line));
      default: return line;
    }
  }

  #readBulk(length) {
    const from = this.#at;
    this.#at += length + 2;
    return this.#at > this.#received.length ? INCOMPLETE : this.#received.slice(from, from + length);
  }

  #readArray(count) {
    const items = Array.from({ length: count }, () => this.#read());
    return items.includes(INCOMPLETE) ? INCOMPLETE : items;
  }
}
