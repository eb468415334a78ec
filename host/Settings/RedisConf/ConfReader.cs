using System.Text;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Host.Settings.RedisConf;

/// <summary>Gathers the directives of a redis.conf, of the files that it includes, and of the command line.</summary>
internal sealed class ConfReader
{
    private readonly List<Directive> _directives = [];
    private readonly Stack<string> _open = [];
    private readonly List<string> _mistakes;

    public ConfReader(RedisArguments given, List<string> mistakes)
    {
        _mistakes = mistakes;
        if (given.File is not null)
        {
            Try("the configuration", () => ReadFile(given.File));
        }

        if (given.Input is not null)
        {
            Try("standard input", () => Read("standard input", given.Input.Value));
        }

        given.Arguments.ToList().ForEach(Take);
    }

    /// <summary>In order, each with as many values as it takes.</summary>
    public IReadOnlyList<Directive> Directives => _directives;

    /// <summary>Where redis-server would have gone for <c>dir</c>; empty when it would have stayed.</summary>
    public string WorkingDirectory { get; private set; } = "";

    /// <summary>The paths that a pattern stands for, in order; one without wildcards stands for itself.</summary>
    private static IEnumerable<string> Expand(string pattern)
    {
        if (pattern.AsSpan().IndexOfAny("*?[") < 0 || Path.Exists(pattern))
        {
            return [pattern];
        }

        byte[] name = Encoding.UTF8.GetBytes(Path.GetFileName(pattern));
        bool matches(string entry) => (entry[0] != '.' || name is [(byte)'.', ..]) &&
            GlobPattern.Matches(name, Encoding.UTF8.GetBytes(entry), ignoreCase: false);
        return Expand(Path.GetDirectoryName(pattern)!).Where(Directory.Exists).SelectMany(Directory.GetFileSystemEntries)
            .Where(path => matches(Path.GetFileName(path))).Order(StringComparer.Ordinal);
    }

    private void ReadFile(string file)
    {
        if (_open.Contains(file))
        {
            throw new IOException($"{file} includes itself.");
        }

        _open.Push(file);
        try
        {
            Read(file, SavedText.Read(file).Bytes);
        }
        finally
        {
            _open.Pop();
        }
    }

    private void Read(string file, byte[] text)
    {
        if (text.Contains((byte)0))
        {
            throw new IOException($"{file} is not a text file.");
        }

        foreach ((int index, string line) in ConfLines.Of(text).Index())
        {
            if (ConfLines.Split(line, out List<string> words) is { } mistake)
            {
                _mistakes.Add($"{file}:{index + 1} {mistake}");
            }
            else if (words.Count > 0)
            {
                Take(new Directive(words[0].ToLowerInvariant(), words[1..], file, index + 1));
            }
        }
    }

    private void Take(Directive directive)
    {
        if (!directive.HasRightCount)
        {
            bool hasComment = directive.Values.Any(value => value.StartsWith('#'));
            _mistakes.Add(
                $"{directive.Source} is unknown or has a wrong number of arguments{(hasComment ? "; a comment needs a line of its own" : "")}");
        }
        else if (directive.Name == "include")
        {
            Try(directive.Source, () => Expand(PathIn(directive)).ToList().ForEach(ReadFile));
        }
        else if (directive.Name == "dir")
        {
            WorkingDirectory = PathIn(directive);
            _directives.Add(directive with { Values = [WorkingDirectory] });
        }
        else
        {
            _directives.Add(directive);
        }
    }

    private string PathIn(Directive directive) =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(Path.Combine(".", WorkingDirectory, directive.Text)));

    private void Try(string what, Action read)
    {
        try
        {
            read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _mistakes.Add($"{what} cannot be read: {e.Message}");
        }
    }
}
