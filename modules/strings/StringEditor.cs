using System.Buffers;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Strings;

/// <summary>
/// Changes parts of a string: by edits in a cluster, by patches in a long string of a standalone node, and else in a
/// copy that is written whole at the end. A counter is first replaced by its text.
/// </summary>
/// <param name="key">The key, maybe absent.</param>
/// <param name="text">What it holds.</param>
/// <param name="end">Up to where will be written.</param>
internal ref struct StringEditor(Key key, StringView text, int end)
{
    private readonly Key _key = key;
    private readonly int _length = Math.Max(text.Length, end);
    private StringView _text = text;
    private bool _isTextStale;
    private byte[]? _copy;

    /// <summary>The string as it is now.</summary>
    internal StringView Text
    {
        get
        {
            _text = _isTextStale ? StringView.Of(_key, scratch: default, out _) : _text;
            _isTextStale = false;
            return _text;
        }
    }

    private readonly bool IsPooled => _length <= Limits.ScratchBytesKept;

    /// <summary>Makes one change.</summary>
    /// <returns>The new length.</returns>
    internal static int Overlay(Key key, StringView text, in StringEdit edit, int offset, ReadOnlySpan<byte> bytes)
    {
        var editor = new StringEditor(key, text, offset + bytes.Length);
        editor.Write(edit, offset, bytes);
        editor.Complete();
        return editor._length;
    }

    /// <summary>Lays bytes over the string, zeros filling a gap between the two.</summary>
    /// <param name="edit">What the command does to any string.</param>
    /// <param name="offset">Where that changes this one.</param>
    /// <param name="bytes">What it writes there.</param>
    internal void Write(scoped in StringEdit edit, int offset, scoped ReadOnlySpan<byte> bytes)
    {
        if (_copy is null && TryWritePart(edit, offset, bytes))
        {
            return;
        }

        if (_copy is null)
        {
            ReadOnlySpan<byte> whole = Text.Whole();
            if (whole.Length < Text.Length)
            {
                return;
            }

            // In a cluster this is a counter. Its text goes with a concurrent delete, and the edit does not.
            // On a standalone node, the zeros of a long gap need not be written.
            bool isAlone = _key.Call.IsAlone;
            if (!isAlone || offset - whole.Length > Limits.ValueGapBytesMax)
            {
                var options = new PutOptions(keepDeadline: true) { IsUpdate = true };
                _key.Put(StringRecord.Kind, default, whole.IsEmpty && isAlone ? "\0"u8 : whole, options);
                if (TryWritePart(edit, offset, bytes))
                {
                    return;
                }

                whole = StringRecord.Read(_key, scratch: default, out _);
            }

            _copy = IsPooled ? ArrayPool<byte>.Shared.Rent(_length) : GC.AllocateUninitializedArray<byte>(_length);
            whole.CopyTo(_copy);
            _copy.AsSpan(whole.Length.._length).Clear();
            _text = new StringView(_copy.AsSpan(0, _length));
        }

        bytes.CopyTo(_copy.AsSpan(offset));
    }

    /// <summary>Writes the copy, if there is one. The editor is of no use afterwards.</summary>
    internal readonly void Complete()
    {
        if (_copy is null)
        {
            return;
        }

        _key.Put(StringRecord.Kind, default, _copy.AsSpan(0, _length), new PutOptions(keepDeadline: true));
        if (IsPooled)
        {
            ArrayPool<byte>.Shared.Return(_copy);
        }
    }

    private bool TryWritePart(scoped in StringEdit edit, int offset, scoped ReadOnlySpan<byte> bytes)
    {
        if (!_key.TryEdit(StringRecord.Kind, edit) && !_key.TryPatch(StringRecord.Kind, offset, bytes))
        {
            return false;
        }

        _isTextStale = true;
        return true;
    }
}
