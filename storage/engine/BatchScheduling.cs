using System.Runtime.InteropServices;

namespace Marekvs.Storage.Engine;

/// <summary>Linux's SCHED_BATCH policy, under which a thread that wakes up does not preempt the running one.</summary>
internal static partial class BatchScheduling
{
    private const int CallingThread = 0;
    private const int BatchPolicy = 3;
    private const int ResetOnFork = 0x40000000;

    /// <summary>Runs an action on the calling thread, under this policy if the thread has the default one and may change it.</summary>
    public static void Run(Action action)
    {
        int policy = OperatingSystem.IsLinux() ? GetPolicy(CallingThread) : -1;
        bool isChanged = policy is 0 or ResetOnFork && SetPolicy(CallingThread, policy | BatchPolicy, priority: 0) == 0;
        try
        {
            action();
        }
        finally
        {
            if (isChanged)
            {
                _ = SetPolicy(CallingThread, policy, priority: 0);
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "sched_getscheduler")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetPolicy(int thread);

    [LibraryImport("libc", EntryPoint = "sched_setscheduler")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetPolicy(int thread, int policy, in int priority);
}
