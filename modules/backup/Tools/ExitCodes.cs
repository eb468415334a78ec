namespace Marekvs.Modules.Backup.Tools;

/// <summary>The same as those of <c>marekvs import</c>.</summary>
internal static class ExitCodes
{
    public const int Success = 0;
    public const int Failed = 1;
    public const int LeftOut = 4;
}
