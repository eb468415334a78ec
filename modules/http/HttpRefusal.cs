namespace Marekvs.Modules.Http;

/// <summary>Why a request is not answered.</summary>
/// <param name="Status">The status code.</param>
/// <param name="Reason">What to do about it.</param>
internal sealed record HttpRefusal(int Status, string Reason);
