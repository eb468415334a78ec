using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>A question of another node's host, on its way to being answered.</summary>
internal sealed class QuestionAnswer : IExecution
{
    private readonly IPeerQuestions _questions;
    private readonly byte[][] _arguments;

    private QuestionAnswer(IPeerQuestions questions, byte[][] arguments) =>
        (_questions, _arguments) = (questions, arguments);

    /// <summary>Finds who answers a question; null when nobody does.</summary>
    /// <param name="command">The question.</param>
    /// <param name="ranges">Its words; see <see cref="PeerQuestion.TryRead"/>.</param>
    /// <param name="all">Those who answer.</param>
    public static QuestionAnswer? TryFind(RoutedCommand command, ArgumentRange[] ranges, IReadOnlyList<IPeerQuestions> all)
    {
        byte[] wordAt(ArgumentRange range) => command.Arguments.AsSpan(range.Offset, range.Length).ToArray();
        byte[] name = wordAt(ranges[0]);
        return all.FirstOrDefault(questions => Ascii.Equals(name, questions.Name)) is { } asked
            ? new QuestionAnswer(asked, [.. ranges.Skip(1).Select(wordAt)])
            : null;
    }

    /// <summary>Answers it.</summary>
    public async Task RunAsync(IExecutionListener listener, ILogger logger)
    {
        byte[]? answer = null;
#pragma warning disable CA1031 // Whatever goes wrong, the other node is to know that there is no answer.
        try
        {
            answer = await _questions.AnswerAsync(_arguments);
        }
        catch (Exception e)
        {
            logger.LogError(e, "A request from another node ({Name}) failed", _questions.Name);
        }
#pragma warning restore CA1031

        listener.Ended(answer, journalPosition: 0);
    }

    /// <summary>It does not wait for keys.</summary>
    public void Stop(CallStop how)
    {
    }
}
