namespace Marekvs.Modules.Budgets.Records;

/// <summary>Ends a command with an error reply, and undoes what the current call wrote.</summary>
/// <param name="message">The error, with its code.</param>
internal sealed class BudgetException(string message) : Exception(message);

/// <summary>The errors that several commands share.</summary>
internal static class BudgetErrors
{
    public const string NoBudget = "NOBUDGET no such budget";
    public const string Exists = "ERR the budget already exists";
    public const string TokenExpired = "TOKENEXPIRED the token has expired, or belongs to another budget";
    public const string TokenUsed = "TOKENUSED the token is already committed or released";
    public const string Contended = "TRYAGAIN the nodes did not agree on the budget in time";

    public static string Unreachable(ushort node) => $"TRYAGAIN node {node} is needed and does not answer";

    public static string InDoubt(ushort node) => $"ERR the share of node {node} is in doubt; see BG.RECLAIM with FORCE";

    public static bool IsTemporary(string error) => error.StartsWith("TRYAGAIN ", StringComparison.Ordinal);

    /// <summary>An error's text without its code.</summary>
    public static string ReasonOf(string error) => error[(error.IndexOf(' ', StringComparison.Ordinal) + 1)..];
}
