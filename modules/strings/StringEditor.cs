using System.Buffers;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Strings;

/// <summary>
/// Changes parts of a string: by patches where the keyspace takes them, else in a copy that is written whole at the end.
/// A counter's value is frozen into that copy.
/// </summary>
/// <param name="key">The key, maybe absent.</param>
/// <param name="text">What it holds.</param>
/// <param name="end">Up to where will be written.</param>
internal ref struct StringEditor(Key key, StringView text, int end)
{
    private readonly Key _key = key;
    private readonly int _length = Math.Max(text.Length, end);
    private byte[]? _copy;

    /// <summary>The string as it is now.</summary>
    internal StringView Text { get; private set; } = text;

    private readonly bool IsPooled => _length <= Limits.ScratchBytesKept;

    /// <summary>Makes one change.</summary>
    /// <returns>The new length.</returns>
    internal static int Overlay(Key key, StringView text, int offset, ReadOnlySpan<byte> bytes, PatchKind meaning)
    {
        var editor = new StringEditor(key, text, offset + bytes.Length);
        editor.Write(offset, bytes, meaning);
        editor.Complete();
        return editor._length;
    }

    /// <summary>Lays bytes over the string, zeros filling a gap between the two.</summary>
    internal void Write(int offset, scoped ReadOnlySpan<byte> bytes, PatchKind meaning)
    {
        if (_copy is null && TryPatch(offset, bytes, meaning))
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

            if (offset - whole.Length > Limits.ValueGapBytesMax)
            {
                // The write takes a new dot as if it were whole, but a patch stands for the zeros.
                _key.Put(StringRecord.Kind, default, whole.IsEmpty ? "\0"u8 : whole, new PutOptions(keepDeadline: true));
                if (TryPatch(offset, bytes, meaning))
                {
                    return;
                }

                whole = StringRecord.Read(_key, scratch: default, out _);
            }

            _copy = IsPooled ? ArrayPool<byte>.Shared.Rent(_length) : GC.AllocateUninitializedArray<byte>(_length);
            whole.CopyTo(_copy);
            _copy.AsSpan(whole.Length.._length).Clear();
            Text = new StringView(_copy.AsSpan(0, _length));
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

    private bool TryPatch(int offset, scoped ReadOnlySpan<byte> bytes, PatchKind meaning)
    {
        if (!_key.TryPatch(StringRecord.Kind, offset, bytes, meaning))
        {
            return false;
        }

        Text = StringView.Of(_key, scratch: default, out _);
        return true;
    }
}
