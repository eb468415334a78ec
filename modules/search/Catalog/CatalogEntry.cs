using System.Globalization;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Catalog;

/// <summary>
/// The key of an entry in the shared map "search": a kind, and two byte strings. An index is named by its ID in other entries, so they do
/// not carry over to a later index of the same name.
/// <code>
/// 'i' name, -       -> its definition        'a' alias, -          -> index ID
/// 't' index ID, -   -> its deadline          's' index ID, term\0group -> nothing
/// 'c' parameter, -  -> its value             'd' dictionary, term  -> nothing
/// </code>
/// </summary>
internal readonly record struct CatalogEntry(char Kind, string Owner, string Item = "")
{
    public const char Index = 'i';
    public const char Alias = 'a';
    public const char Deadline = 't';
    public const char Synonym = 's';
    public const char Setting = 'c';
    public const char DictionaryTerm = 'd';

    public static string OwnerOf(IndexDefinition index) => index.Id.ToString(CultureInfo.InvariantCulture);

    public static CatalogEntry Read(byte[] key)
    {
        var reader = new RecordReader(key);
        return new CatalogEntry((char)reader.ReadByte(), reader.ReadText(), ByteText.Of(reader.ReadRest()));
    }

    public byte[] ToKey()
    {
        var key = new RecordWriter();
        key.WriteByte((byte)Kind);
        key.WriteText(Owner);
        key.WriteBytes(Item.ToBytes());
        return key.ToArray();
    }
}
