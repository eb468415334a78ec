namespace Marekvs.Simulation.Tests.Merges;

/// <summary>
/// What two sides, X and Y, do to one key, in the notation of <see cref="KeyText"/>. Semicolons separate commands.
/// Those of <paramref name="Early"/> and <paramref name="Late"/> begin with the side that runs them.
/// </summary>
/// <param name="Name">The rule that it shows.</param>
/// <param name="Shared">Commands that all nodes have applied before the sides are separated.</param>
/// <param name="Early">Commands that run before <c>@100</c>.</param>
/// <param name="Late">Commands that run at about <c>@200</c>. The sides meet after <c>@450</c>.</param>
/// <param name="Expected">The key on every node afterwards; a bar separates results that are both right.</param>
internal sealed record ExpiryStory(string Name, string Shared, string Early, string Late, string Expected);
