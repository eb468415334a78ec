namespace Marekvs.Compat.Suite;

/// <summary>What of a unit is run.</summary>
/// <param name="Unit">Its file in the suite's <c>tests/unit</c>, without the extension.</param>
internal sealed record UnitOptions(string Unit)
{
    private const string UntaggedReplication = "no-writes shebang flag on replica";

    /// <summary>Whose unit it is.</summary>
    public SuiteEdition Edition { get; init; } = SuiteEdition.Pinned;

    /// <summary>Whether slow tests are left out, and those of replication.</summary>
    public bool IsQuick { get; init; }

    /// <summary>Tests that are not run.</summary>
    public IReadOnlyList<string> Skipped { get; init; } = [];

    /// <summary>The only test to run; null for all.</summary>
    public string? Only { get; init; }

    /// <summary>Whether every test of the unit is to run.</summary>
    public bool IsWhole => !IsQuick && Only is null;

    /// <summary>All this in the suite's words. Tests of replication allow a second for what a busy machine takes longer for.
    /// </summary>
    public IEnumerable<string> Arguments =>
    [
        .. IsQuick ? new[] { "--tags", "-needs:repl -repl -slow", "--skiptest", UntaggedReplication } : [],
        .. Edition == SuiteEdition.Pinned ? [] : new[] { "--tags", "-needs:repl" },
        .. Skipped.SelectMany(test => new[] { "--skiptest", test }),
        .. Only is null ? [] : new[] { "--only", Only },
    ];
}
