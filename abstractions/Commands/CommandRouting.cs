namespace Marekvs.Abstractions.Commands;

/// <summary>Tells whether a call is one that the owner of its keys must run.</summary>
/// <param name="args">The whole command. Arity is already checked.</param>
public delegate bool RoutingTest(CommandArgs args);

/// <summary>Begins to bring what a call needs that is at other nodes.</summary>
/// <param name="args">The whole command. Arity is already checked.</param>
/// <returns>Ends when the call may run, whatever was found, and does not fail; null when nothing is missing.</returns>
public delegate Task? CallPreparation(CommandArgs args);

/// <summary>
/// Which calls of a command have to run in one place, where there are several nodes: those that take something away to
/// give it to one client only, and those that do something on a condition. While the owner of their keys can be reached it
/// runs them, so that the cluster answers as one node would. A few run on all nodes.
/// </summary>
public sealed class CommandRouting
{
    private readonly RoutingTest? _test;
    private readonly RoutingTest? _condition;

    private CommandRouting(RoutingTest? test, bool isCounter = false, RoutingTest? condition = null) =>
        (_test, IsCounter, _condition) = (test, isCounter, condition);

    /// <summary>Every call.</summary>
    public static CommandRouting Always { get; } = new(test: null);

    /// <summary>Every call; it takes something from the first of its keys that has some, and each of them may be asked
    /// of its own owner. Keys and timeout stand as in BLPOP, LMPOP or BLMPOP.</summary>
    public static CommandRouting FirstWithSome { get; } = new(test: null);

    /// <summary>Every call; it looks at all of its keys together before it writes, as MSETNX does, and may use others
    /// when it names none or <see cref="KeySpec.HasUnnamed"/> says so, as a script may.</summary>
    public static CommandRouting AllKeys { get; } = new(test: null);

    /// <summary>Every call; it raises a counter and answers with its new value, which is to be given to nobody else.
    /// The operator may choose which counters that holds for.</summary>
    public static CommandRouting Counter { get; } = new(test: null, isCounter: true);

    /// <summary>Calls that the arguments tell, as SET with NX is.</summary>
    /// <param name="test">Tells them.</param>
    public static CommandRouting When(RoutingTest test) => new(test);

    /// <summary>As <see cref="Counter"/>, of a command that does so only when its arguments say it.</summary>
    /// <param name="test">Tells such calls.</param>
    /// <param name="isConditional">Selects the calls with a condition, which are coordinated whether or not the
    /// operator has chosen their counter.</param>
    public static CommandRouting CounterWhen(RoutingTest test, RoutingTest isConditional) =>
        new(test, isCounter: true, isConditional);

    /// <summary>As <see cref="Counter"/>, of a command that does so only when its arguments say it.</summary>
    /// <param name="test">Tells such calls.</param>
    public static CommandRouting CounterWhen(RoutingTest test) => new(test, isCounter: true);

    /// <summary>Every call; it tells of this node's clients only, and the answers of all nodes are put together:
    /// numbers are added, and of names each is told once. It is an integer, a list of names, or names with a number
    /// behind each.</summary>
    public static CommandRouting EveryNode { get; } = new(test: null);

    /// <summary>Whether it is about counters.</summary>
    public bool IsCounter { get; }

    /// <summary>Whether a call is such a one.</summary>
    /// <param name="args">The whole command; the arity fits.</param>
    public bool AppliesTo(CommandArgs args) => _test is null || _test(args) || _condition?.Invoke(args) == true;

    /// <summary>Whether a call to which it applies needs a coordinator only for a unique counter value.</summary>
    /// <param name="args">The whole command; the arity fits.</param>
    public bool OnlyCounts(CommandArgs args) => IsCounter && _condition?.Invoke(args) != true;

    /// <summary>The calls that are not plain; null if all are.</summary>
    internal static CommandRouting? Unless(RoutingTest? isPlain) =>
        isPlain is null ? null : new(args => !isPlain(args));
}
