using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

/// <summary>Replies that commands of arrays give.</summary>
public abstract class ArrayCommandTests : CommandTests
{
    /// <summary>A list of indexes.</summary>
    protected static string Indexes(params long[] indexes) => Resp.Array([.. indexes.Select(Resp.Integer)]);

    /// <summary>A list of elements with their indexes.</summary>
    protected static string Elements(params (long Index, string Value)[] elements) =>
        Resp.Array([.. elements.Select(element => Resp.Array(Resp.Integer(element.Index), Resp.Bulk(element.Value)))]);
}
