using System.Buffers.Binary;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Readings;

[assembly: MarekvsPlugin(typeof(ReadingsModule), typeof(ReadingUnit))]

namespace Readings;

// READING.ADD key time value, READING.COUNT key, READING.DELETE key from to
public sealed class ReadingsModule : IModule
{
    private static readonly RecordKind Reading = new(tag: 180, "reading") { IsRanked = true };

    private static readonly KeyType Series = new("readings", order: 180, isSingle: false, _ => "raw", Reading)
    {
        Rdb = RdbForm.OfModule(new RdbModuleType("readings1", version: 1), Save, Load),
    };

    public string Name => "readings";

    public void Register(IModuleRegistry registry)
    {
        registry.AddKeyType(Series);
        registry.AddCommands(
            new CommandSpec("READING.ADD", 4, CommandFlags.Write | CommandFlags.DenyOom, KeySpec.One, Add),
            new CommandSpec("READING.COUNT", 2, CommandFlags.ReadOnly, KeySpec.One, Count),
            new CommandSpec("READING.DELETE", 4, CommandFlags.Write, KeySpec.One, Delete));
    }

    private static Reply Add(in CommandCall call) =>
        !RedisNumber.TryParseInt64(call.Args[2], out long time) ? Reply.SyntaxError
        : !call.TryOpen(call.Args[1], Series, out Key key) ? Reply.WrongType
        : Reply.Boolean(key.Put(Reading, NameOf(time), call.Args[3]));

    private static Reply Count(in CommandCall call) =>
        call.TryOpen(call.Args[1], Series, out Key key) ? Reply.Integer(key.Count(Series)) : Reply.WrongType;

    private static Reply Delete(in CommandCall call) =>
        !RedisNumber.TryParseInt64(call.Args[2], out long from) || !RedisNumber.TryParseInt64(call.Args[3], out long to) ? Reply.SyntaxError
        : !call.TryOpen(call.Args[1], Series, out Key key) ? Reply.WrongType
        : Reply.Integer(key.RemoveRange(Reading, NameOf(from), NameOf(to)));

    private static void Save(Key key, RdbModuleWriter writer)
    {
        writer.WriteInt64(key.Count(Series));
        for (ElementCursor readings = key.Scan(Reading); readings.MoveNext();)
        {
            writer.WriteInt64(BinaryPrimitives.ReadInt64BigEndian(readings.Element) ^ long.MinValue);
            writer.WriteString(readings.Value.Payload);
        }
    }

    private static void Load(ref RdbModuleReader reader, Key key)
    {
        for (long left = reader.ReadInt64(); left > 0; left--)
        {
            key.Put(Reading, NameOf(reader.ReadInt64()), reader.ReadString());
        }
    }

    // Names sort like the times.
    private static byte[] NameOf(long time)
    {
        byte[] name = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(name, time ^ long.MinValue);
        return name;
    }
}

// State outside the keys, which RDB files carry too.
public sealed class ReadingUnit(ISharedMaps maps) : IRdbAuxiliaryData
{
    private static readonly byte[] Unit = [.. "unit"u8];

    private readonly ISharedMap _map = maps.Open("readings");

    public RdbModuleType ModuleType { get; } = new("readings1", version: 1);

    public bool HasData => _map.Entries.ContainsKey(Unit);

    public void Save(RdbModuleWriter writer) => writer.WriteString(_map.Entries[Unit]);

    public Action Parse(ref RdbModuleReader reader)
    {
        byte[] unit = reader.ReadString().ToArray();
        return () => _map.Change(new Dictionary<byte[], byte[]?> { [Unit] = unit });
    }
}
