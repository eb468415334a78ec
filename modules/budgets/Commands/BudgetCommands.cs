using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Modules.Budgets.Records;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;
using static Marekvs.Abstractions.Commands.KeyUse;

namespace Marekvs.Modules.Budgets.Commands;

/// <summary>The command table.</summary>
internal static class BudgetCommands
{
    private const string Since = "1.0.0";
    private const string ByTokens = "O(log(N)) where N is the number of open tokens.";
    private const string ByNodes = "O(M^2) where M is the number of nodes.";

    private static readonly KeySpec Updates = KeySpec.One.Used(RW | Access | Update);

    /// <param name="registry">Takes the type and the commands.</param>
    /// <param name="node">The current run; null until the node has started.</param>
    public static void Register(IModuleRegistry registry, Func<BudgetNode?> node)
    {
        CommandHandler write = Guard(node, static (BudgetNode budgets, in CommandCall call) => budgets.Write(call));
        registry.AddKeyType(BudgetRecords.Type);
        CommandSpec[] commands =
        [
            Row("BG.COMMIT", -3, Write, Updates, write, Since, ByTokens,
                "Ends a reservation, and counts all or a part of it as spent."),
            Row("BG.CREATE", -3, Write | DenyOom, KeySpec.One.Used(RW | Insert), write, Since, ByNodes,
                "Creates a budget, and splits its capacity among the nodes."),
            Row("BG.DRAW", 4, Write, Updates, write, Since, ByTokens,
                "Spends a part of a reservation."),
            Row("BG.INFO", 2, ReadOnly, KeySpec.One.Used(RO | Access), Guard(node, static (BudgetNode budgets, in CommandCall call) => budgets.Info(call)),
                Since, "O(M^2 + E) where M is the number of nodes and E that of expired tokens.", "Describes a budget and each node's share.", "nondeterministic_output"),
            Row("BG.RECLAIM", -3, Write | Dangerous, Updates, write, Since, "O(M^2 + N) where M is the number of nodes and N that of open tokens.",
                "Takes over the unused share of a node."),
            Row("BG.RELEASE", 3, Write, Updates, write, Since, ByTokens,
                "Ends a reservation, and returns what was not drawn."),
            Row("BG.RESERVE", -3, Write | DenyOom, Updates, write, Since, ByTokens,
                "Reserves an amount, and returns a token for it.", "nondeterministic_output"),
            Row("BG.TOPUP", 3, Write, Updates, write, Since, ByNodes,
                "Raises the capacity of a budget."),
        ];

        // Each node spends its own share, so no coordinator is needed.
        registry.AddCommands(
            "budget", [.. commands.Select(static command => command.InCategories("budget").Plain())]);
    }

    private delegate Reply Handler(BudgetNode node, in CommandCall call);

    private static CommandHandler Guard(Func<BudgetNode?> node, Handler handler) => (in call) =>
    {
        try
        {
            return node() is { } running ? handler(running, call) : Reply.Error("LOADING the node is starting");
        }
        catch (BudgetException e)
        {
            return Reply.Error(e.Message);
        }
    };
}
