using System.Buffers.Binary;
using System.Security.Cryptography;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Json.Documents;

/// <summary>
/// The writes of a sliced JSON.MSET, in bounded memory. A sliced command does not read its own writes, so each step (a key, a path and
/// a value) reads the document through those of the earlier steps. They are written at the end, except where a later step replaces
/// them: it could not see their records to remove them.
/// <code>
/// by slot   step i32 | generation      for the last two writes, the newer first
/// log       step i32 | the fields of JsonTarget | the lengths of the slots around it, innermost first, and -1
/// </code>
/// </summary>
internal sealed class PendingWrites(KeyspaceCall call) : IDisposable
{
    private const int WriteBytes = sizeof(int) + Position.DotBytes;

    private readonly ScratchMap _bySlot = new(call.WorkingBytes / 4, call.CreateScratchFile);
    private readonly BinaryWriter _log = new(call.CreateScratchFile());

    /// <summary>A document is known by the first step that names its key.</summary>
    private readonly Dictionary<byte[], int> _documents = new(BytesComparer.Instance);
    private readonly List<(int Document, ReadOnlyMemory<byte> Value)> _steps = [];

    /// <summary>The places of added members, by their object's prefix and their name. A step adds at most one.</summary>
    private readonly Dictionary<byte[], OrderedDictionary<byte[], byte[]>> _added = new(BytesComparer.Instance);

    private int _step;

    /// <summary>The value of the current step.</summary>
    public ReadOnlyMemory<byte> Value => _steps[_step].Value;

    /// <summary>Whether an earlier step has named the current step's key.</summary>
    public bool RepeatsKey => _steps[_step].Document != _step;

    public void BeginStep(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        _step = _steps.Count;
        _steps.Add((_documents.TryAdd(key.ToArray(), _step) ? _step : _documents[key.ToArray()], value));
    }

    /// <summary>Notes a write of the current step's value.</summary>
    public void Add(JsonNode? parent, in JsonTarget target)
    {
        byte[] id = IdOf(target.Slot);
        byte[] writes = [0, 0, 0, 0, .. target.Generation, .. _bySlot.Find(id)?[..WriteBytes] ?? []];
        BinaryPrimitives.WriteInt32LittleEndian(writes, _step);
        _bySlot.Put(id, writes);

        _log.Write(_step);
        foreach (byte[] field in (ReadOnlySpan<byte[]>)[target.Name, target.Slot, target.Place, target.Generation])
        {
            _log.Write(field.Length);
            _log.Write(field);
        }

        for (; parent is not null; parent = parent.Parent)
        {
            _log.Write(parent.Slot.Length);
        }

        _log.Write(-1);
    }

    /// <summary>Notes that a write adds a member.</summary>
    public void AddMember(JsonNode parent, ReadOnlySpan<byte> name, byte[] place)
    {
        byte[] id = IdOf(parent.Prefix);
        _added.TryAdd(id, new(BytesComparer.Instance));
        _added[id].Add(name.ToArray(), place);
    }

    /// <summary>The places of the members that earlier steps have added to an object, by name; null if there are none.</summary>
    public OrderedDictionary<byte[], byte[]>? MembersAddedTo(JsonNode parent) => _added.Count == 0 ? null : _added.GetValueOrDefault(IdOf(parent.Prefix));

    /// <summary>What the earlier steps have last written to a slot; null if nothing.</summary>
    public (byte[] Generation, ReadOnlyMemory<byte> Value)? Find(ReadOnlySpan<byte> slot)
    {
        for (ReadOnlySpan<byte> writes = _bySlot.Find(IdOf(slot)); !writes.IsEmpty; writes = writes[WriteBytes..])
        {
            if (BinaryPrimitives.ReadInt32LittleEndian(writes) is int step && step < _step)
            {
                return (writes[sizeof(int)..WriteBytes].ToArray(), _steps[step].Value);
            }
        }

        return null;
    }

    public bool IsReplacedLater(ReadOnlySpan<byte> slot) => _bySlot.Find(IdOf(slot)) is { } writes && BinaryPrimitives.ReadInt32LittleEndian(writes) > _step;

    /// <summary>The writes that no later step replaces, in order. The step of each becomes the current one.</summary>
    public IEnumerable<(int Step, JsonTarget Target)> ReadFinal()
    {
        using var log = new BinaryReader(_log.BaseStream);
        long end = log.BaseStream.Position;
        for (log.BaseStream.Position = 0; log.BaseStream.Position < end;)
        {
            _step = log.ReadInt32();
            var target = new JsonTarget(field(), field(), field(), field());
            bool isReplaced = false;
            for (int length = target.Slot.Length; length >= 0; length = log.ReadInt32())
            {
                isReplaced = isReplaced || IsReplacedLater(target.Slot.AsSpan(0, length));
            }

            if (!isReplaced)
            {
                yield return (_step, target);
            }
        }

        byte[] field() => log.ReadBytes(log.ReadInt32());
    }

    public void Dispose()
    {
        _bySlot.Dispose();
        _log.Dispose();
    }

    /// <summary>Identifies a slot or a prefix of the current step's document.</summary>
    private byte[] IdOf(ReadOnlySpan<byte> name)
    {
        byte[] id = [0, 0, 0, 0, .. SHA256.HashData(name).AsSpan(0, 16)];
        BinaryPrimitives.WriteInt32LittleEndian(id, _steps[_step].Document);
        return id;
    }
}
