using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Rdb;

/// <summary>Writes an existing key's value: begins it with <see cref="RdbWriter.BeginValue"/>, then its parts.</summary>
/// <param name="key">The key.</param>
/// <param name="writer">Receives the value.</param>
public delegate void RdbValueWriter(Key key, RdbWriter writer);

/// <summary>
/// Reads a value into a key without content. The bytes may be hostile: what does not follow the format ends in a
/// <see cref="RecordFormatException"/>, and what was written by then is undone.
/// </summary>
/// <param name="valueType">The byte that says how the value is encoded, one of <see cref="RdbForm.ValueTypes"/>.</param>
/// <param name="reader">Stands behind that byte; nothing may be left when the value is read.</param>
/// <param name="key">Receives the value; a value without elements is a mistake.</param>
public delegate void RdbValueReader(byte valueType, ref RdbReader reader, Key key);

/// <summary>Writes the fields of an existing key of a module's type.</summary>
/// <param name="key">The key.</param>
/// <param name="writer">Receives them.</param>
public delegate void RdbFieldsWriter(Key key, RdbModuleWriter writer);

/// <summary>Reads all fields into a key without content, under the rules of <see cref="RdbValueReader"/>.</summary>
/// <param name="reader">The fields.</param>
/// <param name="key">Receives the value.</param>
public delegate void RdbFieldsReader(ref RdbModuleReader reader, Key key);

/// <summary>Tells why the RDB format cannot hold the value of an existing key.</summary>
/// <param name="key">The key.</param>
/// <param name="isStreamed">Whether the value would go into a file. Otherwise it is one payload, as for DUMP.</param>
/// <returns>The reason, or null if it can be written.</returns>
public delegate string? RdbObstacleFinder(Key key, bool isStreamed);

/// <summary>How a type's values look in Redis's RDB format, in which DUMP writes and RESTORE reads them.</summary>
/// <param name="write">Writes a value, in the encoding that Redis would choose.</param>
/// <param name="read">Reads a value.</param>
/// <param name="valueTypes">Every encoding that can be read; see <see cref="RdbValueType"/>.</param>
public sealed class RdbForm(RdbValueWriter write, RdbValueReader read, params byte[] valueTypes)
{
    /// <summary>Writes a value.</summary>
    public RdbValueWriter Write { get; } = write;

    /// <summary>Reads a value.</summary>
    public RdbValueReader Read { get; } = read;

    /// <summary>The encodings that can be read.</summary>
    public IReadOnlyList<byte> ValueTypes { get; } = valueTypes;

    /// <summary>The Redis module type, for a form made by <see cref="OfModule"/>.</summary>
    public RdbModuleType? ModuleType { get; private init; }

    /// <summary>See <see cref="AsPrivate"/>.</summary>
    public bool IsPrivate { get; private init; }

    private RdbObstacleFinder? FindObstacle { get; init; }

    /// <summary>The form of a Redis module's values. All share one value type, and differ in their ID.</summary>
    /// <param name="type">Unique on a node.</param>
    /// <param name="write">Writes the fields.</param>
    /// <param name="read">Reads them.</param>
    public static RdbForm OfModule(RdbModuleType type, RdbFieldsWriter write, RdbFieldsReader read) => new(
        (key, writer) =>
        {
            writer.BeginValue(RdbValueType.Module);
            writer.WriteLength(type.Id);
            var fields = new RdbModuleWriter(writer);
            write(key, fields);
            fields.End();
        },
        (byte _, ref RdbReader reader, Key key) =>
        {
            var fields = new RdbModuleReader(reader.ReadBytes(reader.Remaining));
            read(ref fields, key);
            fields.End();
        },
        RdbValueType.Module)
    {
        ModuleType = type,
    };

    /// <summary>The same form for a type of which some values have no encoding. DUMP and MIGRATE refuse those, a file leaves them out, Redis
    /// replicas lose the key, and a backup restores its records. <see cref="Write"/> is still called for them where its output is only hashed or measured.</summary>
    /// <param name="findObstacle">Finds such values.</param>
    public RdbForm Unless(RdbObstacleFinder findObstacle) => new(Write, Read, [.. ValueTypes]) { ModuleType = ModuleType, IsPrivate = IsPrivate, FindObstacle = findObstacle };

    /// <summary>The same form for a type that Redis cannot load. It serves DUMP, MIGRATE and backups. RDB files and Redis replicas lack the keys.</summary>
    public RdbForm AsPrivate() => new(Write, Read, [.. ValueTypes]) { ModuleType = ModuleType, IsPrivate = true, FindObstacle = FindObstacle };

    /// <summary>Names a key whose value cannot be written, and the reason, on one line.</summary>
    /// <param name="key">An existing key of the type.</param>
    /// <param name="isStreamed">See <see cref="RdbObstacleFinder"/>.</param>
    /// <returns>Null if it can be written.</returns>
    public string? DescribeObstacle(Key key, bool isStreamed) => FindObstacle?.Invoke(key, isStreamed) is { } reason ? Describe(key, reason) : null;

    /// <summary>The same for a file that Redis must be able to load.</summary>
    /// <param name="key">An existing key of the type.</param>
    public string? DescribeObstacleForRedis(Key key) => IsPrivate ? Describe(key, "Redis has no such type") : DescribeObstacle(key, isStreamed: true);

    /// <summary>Whether this form reads a value.</summary>
    /// <param name="valueType">Its encoding.</param>
    /// <param name="value">The bytes after that.</param>
    /// <exception cref="RecordFormatException">A module's value has no ID.</exception>
    public bool Reads(byte valueType, ReadOnlySpan<byte> value) =>
        ValueTypes.Contains(valueType) && ModuleType?.Reads(new RdbModuleReader(value).Id) != false;

    private static string Describe(Key key, string reason)
    {
        const int ShownBytes = 200;
        string name = Encoding.UTF8.GetString(key.Name[..Math.Min(key.Name.Length, ShownBytes)]);
        return $"'{string.Concat(name.Select(static letter => char.IsControl(letter) ? '?' : letter))}': {reason}";
    }
}
