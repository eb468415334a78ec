using System.Collections.Immutable;
using System.Text;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Hashes;

/// <summary>The lists of fields that a connection has named.</summary>
/// <param name="ByName">The lists; the bytes of a name are its characters.</param>
/// <param name="Bytes">About how much memory they take.</param>
internal sealed record Fieldsets(ImmutableDictionary<string, byte[][]> ByName, long Bytes)
{
    private const int BytesPerFieldset = 128;
    private const int BytesPerField = 32;

    internal static Fieldsets None { get; } = new(ImmutableDictionary<string, byte[][]>.Empty, 0);

    internal static Fieldsets Of(ISession session) => session.State.GetValueOrDefault(typeof(Fieldsets)) as Fieldsets ?? None;

    internal void KeepIn(ISession session) => session.State = session.State.SetItem(typeof(Fieldsets), this);

    internal byte[][]? Find(ReadOnlySpan<byte> name) => ByName.GetValueOrDefault(Encoding.Latin1.GetString(name));

    internal Fieldsets With(ReadOnlySpan<byte> name, byte[][] fields) =>
        new(ByName.SetItem(Encoding.Latin1.GetString(name), fields), Without(name).Bytes + BytesOf(name, fields));

    internal Fieldsets Without(ReadOnlySpan<byte> name) => Find(name) is { } fields
        ? new(ByName.Remove(Encoding.Latin1.GetString(name)), Bytes - BytesOf(name, fields))
        : this;

    private static long BytesOf(ReadOnlySpan<byte> name, byte[][] fields) =>
        BytesPerFieldset + ((long)sizeof(char) * name.Length) + fields.Sum(field => (long)BytesPerField + field.Length);
}
