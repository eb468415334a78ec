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
            return TryUnite(call, firstSource: 1, out byte[] registers, out _, out Reply mistake)
                ? Reply.Integer(HyperLogLogEstimate.Of(registers))
                : mistake;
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
        // The destination is only checked: its registers are no addition, and would survive a concurrent delete.
        if (!TryUnite(call, firstSource: 2, out byte[] registers, out bool isDense, out Reply error) ||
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

    /// <summary>Takes the largest of each register over the sources of a command, and checks all its keys.</summary>
    private static bool TryUnite(
        scoped in CommandCall call, int firstSource, out byte[] registers, out bool isDense, out Reply error)
    {
        registers = new byte[HyperLogLog.Registers];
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
                if (key.Exists)
                {
                    isDense |= key.Sketch.IsDense;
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
