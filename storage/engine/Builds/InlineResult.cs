using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Writes a result within its call, as a delete and ordinary writes. It buffers them until the handler needs the key
/// or publishes, because the key may also be a source.</summary>
internal sealed class InlineResult(KeyspaceCall call, CallEffects effects, KeyspaceData data) : ResultBuilder
{
    // The value so far, or for each element: tag u8 | length varint, name | length varint, payload.
    private readonly RecordWriter _buffer = new() { Room = data.Room };
    private byte[] _name = [];
    private KeyHandle? _handle;
    private RecordKind? _valueKind;
    private long _elements;
    private bool _isReplaced;

    public override Key Key
    {
        get
        {
            var key = new Key(call, _name, _handle!);
            if (!_isReplaced)
            {
                _isReplaced = true;
                WriteBuffer(key);
            }

            return key;
        }
    }

    private WriteLimit Limit => effects.Limit;

    public InlineResult Begin(Key key, bool mayBuild)
    {
        _buffer.Clear();
        (_name, _handle, _valueKind, _elements, _isReplaced) = (key.Name.ToArray(), key.Handle, null, 0, false);
        Limit.MayBuild = mayBuild;
        return this;
    }

    /// <summary>The call is over.</summary>
    public void End()
    {
        if (_handle is not null)
        {
            _buffer.Clear();
            _handle = null;
        }
    }

    public override void Expect(long records, long bytes) => Limit.CheckResult(records, bytes);

    public override void Put(RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload)
    {
        if (_isReplaced)
        {
            Key.Put(kind, element, payload);
            return;
        }

        _buffer.WriteByte(kind.Tag);
        _buffer.WriteLength(element.Length);
        _buffer.WriteBytes(element);
        _buffer.WriteLength(payload.Length);
        _buffer.WriteBytes(payload);
        Limit.Check(++_elements, _buffer.Length);
    }

    public override void Append(RecordKind kind, ReadOnlySpan<byte> part, int length)
    {
        Invariant.That(!_isReplaced && _elements == 0, "a result is one value, or elements");
        Expect(records: 1, length);
        if (_valueKind is null)
        {
            // The buffer grows once.
            _buffer.Reserve(length);
            _buffer.Truncate(0);
        }

        _valueKind = kind;
        _buffer.WriteBytes(part);
    }

    public override void CopyFrom(Key source)
    {
        ExpectCopyOf(source);
        source.CopyTo(Key);
    }

    public override void MoveFrom(Key source)
    {
        ExpectCopyOf(source);
        source.MoveTo(Key);
    }

    public override void Publish()
    {
        _ = Key;
        Limit.Check(effects.Records, effects.Body.Length);
        Limit.MayBuild = false;
    }

    private void ExpectCopyOf(Key source)
    {
        (long records, long bytes) = data.SizeOf(AbsentKey.EntryOf(source)!);
        Expect(records, bytes);
    }

    private void WriteBuffer(Key key)
    {
        if (_valueKind is { } kind)
        {
            key.Put(kind, default, _buffer.Written);
            return;
        }

        key.Delete();
        for (var reader = new RecordReader(_buffer.Written); reader.Remaining > 0;)
        {
            key.Put(data.Types.KindOf(reader.ReadByte())!, reader.ReadBytes(reader.ReadLength()), reader.ReadBytes(reader.ReadLength()));
        }
    }
}
