import assert from 'node:assert/strict';
import { test } from 'node:test';
import { controllerListenerLimits } from '#engine/base/limits.ts';
import { HeapIngress } from '#engine/controller-access/listener/heap-ingress.ts';
import { IngressBuffer } from '#engine/net/ingress-buffer.ts';

function receive(buffer: IngressBuffer, bytes: Uint8Array): boolean {
  const receiveBuffer = buffer.receiveBuffer();
  receiveBuffer.set(bytes.subarray(0, receiveBuffer.length));
  const length = Math.min(bytes.length, receiveBuffer.length);
  buffer.received(length);
  return buffer.planReceive(length, false);
}

test('a fragmented frame is assembled in one buffer, and its memory is released', () => {
  const memory = new HeapIngress(0, () => {});
  const buffer = new IngressBuffer(memory);
  const frame = Uint8Array.from({ length: 300_000 }, (_, index) => index % 251);
  for (let sent = 0; sent < frame.length; ) {
    const before = buffer.available;
    assert.ok(receive(buffer, frame.subarray(sent, sent + 50_000)));
    sent += buffer.available - before;
  }
  assert.deepEqual(buffer.block!.bytes.subarray(buffer.start, buffer.end), frame);
  assert.ok(memory.usedHeapBytes >= frame.length && memory.usedHeapBytes <= 3 * frame.length);
  buffer.release();
  assert.equal(memory.usedHeapBytes, 0);
});

test('a frame that arrives byte by byte is not recopied for every byte', () => {
  class CountingIngress extends HeapIngress {
    copiedBytes = 0;
    override countCopied(bytes: number): void {
      this.copiedBytes += bytes;
    }
  }
  const memory = new CountingIngress(0, () => {});
  const buffer = new IngressBuffer(memory);
  const frameBytes = 20_000;
  for (let sent = 0; sent < frameBytes; sent++) assert.ok(receive(buffer, Uint8Array.of(sent === 2 ? 78 : 32)));
  assert.equal(buffer.available, frameBytes);
  assert.ok(memory.copiedBytes <= 4 * frameBytes, `${memory.copiedBytes} bytes were copied for ${frameBytes}`);
  assert.ok(memory.usedHeapBytes <= 3 * frameBytes, `${memory.usedHeapBytes} bytes are held for ${frameBytes}`);
});

test('two connections never share a buffer', () => {
  const memory = new HeapIngress(0, () => {});
  const [one, other] = [new IngressBuffer(memory), new IngressBuffer(memory)];
  receive(one, new Uint8Array(100).fill(1));
  receive(other, new Uint8Array(100).fill(2));
  assert.deepEqual([...one.block!.bytes.subarray(one.start, one.end)], Array(100).fill(1));
  assert.deepEqual([...other.block!.bytes.subarray(other.start, other.end)], Array(100).fill(2));
});

test('a connection waits when the memory budget is exhausted, and retries only when memory is released', () => {
  let turns = 0;
  const memory = new HeapIngress(100_000, () => {
    turns += 1;
  });
  assert.ok(memory.reserveHeap(100_000));
  const buffer = new IngressBuffer(memory);
  const frame = new Uint8Array(200_000);
  assert.equal(receive(buffer, frame.subarray(0, 60_000)), false, 'a piece that fills its buffer waits for budget');
  let tries = 0;
  memory.whenFreed(() => {
    tries += 1;
  });
  memory.retryWaiting();
  assert.equal(tries, 0);
  memory.unreserveHeap(100_000);
  assert.equal(turns, 1);
  memory.retryWaiting();
  memory.retryWaiting();
  assert.equal(tries, 1);
});

test('the budget is queued.max.request.bytes where that is set', () => {
  const unset = new HeapIngress(-1, () => {});
  assert.ok(unset.reserveHeap(controllerListenerLimits.requestBytes));
  assert.equal(unset.reserveHeap(1), false);
  const set = new HeapIngress(10, () => {});
  assert.ok(set.reserveHeap(10));
  assert.equal(set.reserveHeap(1), false);
});
