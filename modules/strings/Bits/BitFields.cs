using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using static Marekvs.Abstractions.Commands.KeyUse;

namespace Marekvs.Modules.Strings.Bits;

/// <summary>BITFIELD and BITFIELD_RO: integers of any width at any bit of a string.</summary>
internal static class BitFields
{
    internal static Reply ReadOrWrite(in CommandCall call) => Run(call, mayWrite: true);

    internal static Reply Read(in CommandCall call) => Run(call, mayWrite: false);

    /// <summary>Whether a call writes, as far as it is right.</summary>
    internal static bool Writes(CommandArgs args) =>
        BitFieldStep.TryParse(args, out List<BitFieldStep> steps, out _) && steps.Exists(step => step.Writes);

    /// <summary>What a call does with its key.</summary>
    internal static KeyUse UseOf(CommandArgs args) => Writes(args) ? RW | Access | Update : RO | Access;

    private static Reply Run(in CommandCall call, bool mayWrite)
    {
        if (!BitFieldStep.TryParse(call.Args, out List<BitFieldStep> steps, out Reply error))
        {
            return error;
        }

        long bits = 0;
        foreach (BitFieldStep step in steps)
        {
            bits = step.Writes ? Math.Max(bits, step.Offset + step.Type.Width) : bits;
        }

        if (bits > 0 && !mayWrite)
        {
            return Reply.Error("ERR BITFIELD_RO only supports the GET subcommand"u8);
        }

        if (bits > 8L * Limits.ValueBytesMax)
        {
            return Reply.Error(RespErrors.StringTooLong);
        }

        Key key = call.Open(call.Args[1]);
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        var text = StringView.Of(key, scratch, out bool isOther);
        if (isOther)
        {
            return Reply.WrongType;
        }

        call.Writer.Array(steps.Count);
        if (bits == 0)
        {
            foreach (BitFieldStep step in steps)
            {
                call.Writer.Integer((long)step.Read(text));
            }

            return Reply.Written;
        }

        int end = (int)((bits + 7) / 8);
        bool hasGrown = end > text.Length;
        var editor = new StringEditor(key, text, end);
        if (hasGrown)
        {
            // It grows even when no number fits.
            editor.Write(StringEdit.Write(end, []), end, []);
        }

        bool isWritten = false;
        foreach (BitFieldStep step in steps)
        {
            isWritten |= Run(step, ref editor, call.Writer, out bool isNew) && (hasGrown || isNew);
        }

        editor.Complete();
        if (isWritten)
        {
            call.Keyspace.Notify(KeyspaceEvents.String, "setbit", key.Name);
        }

        return Reply.Written;
    }

    /// <summary>Does one step and answers it.</summary>
    /// <param name="step">The step.</param>
    /// <param name="editor">The string.</param>
    /// <param name="writer">Takes the answer.</param>
    /// <param name="isNew">Whether the number was another before.</param>
    /// <returns>Whether it has written one.</returns>
    private static bool Run(BitFieldStep step, ref StringEditor editor, RespWriter writer, out bool isNew)
    {
        isNew = false;
        Int128 old = step.Read(editor.Text);
        if (!step.Writes)
        {
            writer.Integer((long)old);
            return false;
        }

        if (!step.Type.TryFit(step.ValueFrom(old), step.Overflow, out Int128 value))
        {
            writer.Nil();
            return false;
        }

        writer.Integer((long)(step.Kind == BitFieldStepKind.Set ? old : value));
        isNew = value != old;
        if (isNew)
        {
            int at = (int)(step.Offset / 8);
            Span<byte> bytes = stackalloc byte[step.Type.BytesAt(step.Offset)];
            editor.Text.CopyTo(at, bytes);
            step.Type.Write(bytes, step.Offset, value);
            StringEdit edit = step.Kind == BitFieldStepKind.Add
                ? StringEdit.AddToField(step.Offset, step.Type, step.Operand, step.Overflow)
                : StringEdit.SetField(step.Offset, step.Type.Width, (long)value);
            editor.Write(edit, at, bytes);
        }

        return true;
    }
}
