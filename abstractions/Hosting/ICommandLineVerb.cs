namespace Marekvs.Abstractions.Hosting;

/// <summary>A tool that runs as <c>marekvs NAME ARGUMENT...</c>, with the modules configured but without a node.</summary>
public interface ICommandLineVerb
{
    /// <summary>Lower-case letters and dashes.</summary>
    string Verb { get; }

    /// <summary>Runs the tool.</summary>
    /// <param name="arguments">What follows the verb.</param>
    /// <param name="output">Standard output.</param>
    /// <param name="errors">Standard error.</param>
    /// <returns>The exit code.</returns>
    Task<int> RunAsync(IReadOnlyList<string> arguments, TextWriter output, TextWriter errors);
}
