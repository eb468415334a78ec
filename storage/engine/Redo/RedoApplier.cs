using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>Applies a committed redo file, at most one frame per journal entry.</summary>
/// <remarks>Reservations do not hold up peers. If one has changed a key since its delete was recorded, the delete is replaced by
/// a sweep that removes only the observed records. So is a delete that would have to name every counter in one entry.</remarks>
internal sealed class RedoApplier(RedoFile file, SliceRunner slices, ResetBackpressure resets, int sliceBytes)
{
    private long _position = file.FirstFrame;
    private (int Key, long End)? _sweep;
    private bool _needsSweep;
    private bool _awaitsOwners;
    private bool _repeats;
    private bool _restores;

    // The records that a delete has observed lie between it and the delete before it.
    private long _afterDelete = file.FirstFrame;

    // The first operation of the frame that is not applied yet, before and after the current slice.
    private int _offset;
    private int _nextOffset;

    // The write that later parts of a long value belong to.
    private Dot _lastPut;

    public bool IsDone => _position == file.Length;

    public SliceOutcome Step()
    {
        RedoFrame frame = file.Read(_position);
        bool isDue = _sweep is { } sweep ? frame.Kind == RedoFrameKind.Observed && frame.Key == sweep.Key
            : frame.Kind != RedoFrameKind.Observed && (frame.Kind != RedoFrameKind.Restore || _restores);
        _needsSweep = _awaitsOwners = _repeats = false;
        if (isDue && !file.IsDeleted(frame.Key) && !slices.TryWrite(file.Keys[frame.Key], (call, key) => Apply(frame, call, key)))
        {
            return SliceOutcome.Parked;
        }

        if (_awaitsOwners)
        {
            return SliceOutcome.Stalled;
        }

        _offset = _repeats ? _nextOffset : 0;
        _sweep = _needsSweep ? (frame.Key, frame.End) : _sweep?.End == frame.End ? null : _sweep;
        _position = _needsSweep ? _afterDelete : _repeats ? _position : frame.End;
        _afterDelete = frame.Kind == RedoFrameKind.Delete && !_needsSweep ? frame.End : _afterDelete;
        return SliceOutcome.Applied;
    }

    private void Apply(RedoFrame frame, EngineCall call, Key key)
    {
        // Checked again under the key's lock.
        if (file.IsDeleted(frame.Key))
        {
            return;
        }

        if (resets.Pauses(EngineCall.Find(key)))
        {
            _awaitsOwners = true;
        }
        else if (frame.Kind == RedoFrameKind.Range)
        {
            (_repeats, _nextOffset) = (!RedoRange.Apply(frame.Content.Span, call, key, sliceBytes), 0);
        }
        else if (frame.Kind == RedoFrameKind.Prolong)
        {
            var deadlines = new RecordReader(frame.Content.Span);
            _restores = call.EndsAtOnce(deadlines.ReadInt64());
            RedoOperations.SetKeyDeadline(call, key, deadlines.ReadInt64());
        }
        else if (frame.Kind != RedoFrameKind.Delete)
        {
            _nextOffset = RedoOperations.Apply(frame.Content.Span, _offset, call, key, ref _lastPut);
            _repeats = _nextOffset < frame.Content.Length;
        }
        else if (frame.Content.IsEmpty || !key.Exists ||
            (call.DigestOf(key) == BinaryPrimitives.ReadUInt64LittleEndian(frame.Content.Span) && !call.IsCostlyToDiscard(key)))
        {
            key.Delete();
        }
        else
        {
            _needsSweep = true;
        }
    }
}
