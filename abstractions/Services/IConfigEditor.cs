namespace Marekvs.Abstractions.Services;

/// <summary>Changes the parameters of <see cref="IRuntimeConfig"/>. Errors are Redis's messages, without a code.</summary>
public interface IConfigEditor
{
    /// <summary>Sets all of the parameters or none.</summary>
    /// <returns>The error, or null.</returns>
    string? Set(IReadOnlyList<(string Name, byte[] Value)> values);

    /// <summary>Writes the changed parameters and users to the configuration file.</summary>
    /// <returns>The error, or null.</returns>
    string? Rewrite();
}
