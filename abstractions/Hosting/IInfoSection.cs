namespace Marekvs.Abstractions.Hosting;

/// <summary>A section of <c>INFO</c>. It is shown by its name, and by <c>INFO all</c> and <c>INFO everything</c>.</summary>
public interface IInfoSection
{
    /// <summary>Lower-case letters, digits and underscores; unique on a node.</summary>
    string Section { get; }

    /// <summary>The fields. Any thread may call it, also before the data is open; it must not block.</summary>
    IEnumerable<(string Name, string Value)> ReadInfo();
}
