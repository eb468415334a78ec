using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Sketches;

namespace Marekvs.Modules.HyperLogLogs;

/// <summary>PFADD, PFCOUNT and PFMERGE.</summary>
internal static class SketchCommands
{
    internal static Reply Add(in CommandCall call)
    {
        if (!SketchKey.TryOpen(call, call.Args[1], out SketchKey key, out Reply error))
        {
            return error;
        }

        try
        {
            int next = 2;
            while (key.Exists && next < call.Args.Count && !key.Sketch.IsRaisedBy(call.Args[next]))
            {
                next++;
            }

            if (key.Exists && next == call.Args.Count)
            {
                return Reply.Integer(0);
            }

            HyperLogLog sketch = key.Copy();
            for (; next < call.Args.Count; next++)
            {
                sketch.Add(call.Args[next]);
            }

            SketchAdditions? additions = call.Keyspace.IsAlone ? null : new SketchAdditions();
            for (int i = 2; additions is not null && i < call.Args.Count; i++)
            {
                additions.Add(call.Args[i]);
            }

            key.WriteAdded(call, sketch, additions);
            return Reply.Integer(1);
        }
        catch (RecordFormatException)
        {
            return Reply.Error(SketchKey.CorruptError);
        }
    }

    internal static Reply Count(in CommandCall call)
    {
        if (call.Args.Count > 2)
        {
            return CountUnion(call);
        }

        if (!SketchKey.TryOpen(call, call.Args[1], out SketchKey key, out Reply error))
        {
            return error;
        }

        if (!key.Exists)
        {
            return Reply.Integer(0);
        }

        if (key.Sketch.KeptCount is long kept)
        {
            return Reply.Integer(kept);
        }

        try
        {
            long count = key.Sketch.Count();
            key.Keep(count);
            return Reply.Integer(count);
        }
        catch (RecordFormatException)
        {
            return Reply.Error(SketchKey.CorruptError);
        }
    }

    internal static Reply Merge(in CommandCall call)
    {
        Span<byte> registers = stackalloc byte[HyperLogLog.Registers];

        // The destination is only checked: its registers are no addition, and would survive a concurrent delete.
        if (!TryUnite(call, firstSource: 2, registers, out bool isDense, out Reply error) ||
            !SketchKey.TryOpen(call, call.Args[1], out SketchKey destination, out error))
        {
            return error;
        }

        HyperLogLog sketch = destination.Copy();
        HyperLogLogUnion.Raise(sketch, registers, isDense);
        SketchAdditions? additions = call.Keyspace.IsAlone ? null : new SketchAdditions(isDense);
        additions?.AddRegisters(registers);
        destination.WriteAdded(call, sketch, additions);
        return Reply.Ok;
    }

    private static Reply CountUnion(in CommandCall call)
    {
        Span<byte> registers = stackalloc byte[HyperLogLog.Registers];
        return TryUnite(call, firstSource: 1, registers, out _, out Reply error) ? Reply.Integer(HyperLogLogEstimate.Of(registers)) : error;
    }

    /// <summary>Takes the largest of each register over the sources of a command, and checks all its keys.</summary>
    private static bool TryUnite(
        scoped in CommandCall call, int firstSource, scoped Span<byte> registers, out bool isDense, out Reply error)
    {
        registers.Clear();
        isDense = false;
        error = default;
        for (int i = 1; i < call.Args.Count; i++)
        {
            if (!SketchKey.TryOpen(call, call.Args[i], out SketchKey key, out error, isSource: true))
            {
                return false;
            }

            try
            {
                isDense |= key.Exists && key.Sketch.IsDense;

                // Only a sparse destination can turn out to be corrupt.
                if (key.Exists && (i >= firstSource || !key.Sketch.IsDense))
                {
                    key.Sketch.RaiseTo(i < firstSource ? new byte[HyperLogLog.Registers] : registers);
                }
            }
            catch (RecordFormatException)
            {
                error = Reply.Error(SketchKey.CorruptError);
                return false;
            }
        }

        return true;
    }
}
