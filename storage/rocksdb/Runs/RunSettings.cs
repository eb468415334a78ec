namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>How a <see cref="RunStore"/> merges.</summary>
/// <param name="Threads">The most merges at once; 0 to do all work on the thread that commits, so that a test can be repeated.</param>
/// <param name="Compresses">Whether full merges compress their output.</param>
/// <param name="Policy">Chooses the merges.</param>
internal sealed record RunSettings(int Threads, bool Compresses, MergePolicy Policy);
