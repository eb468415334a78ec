using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class CompactionDeferralTests
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(45);

    private readonly FakeTimeProvider _time = new();
    private readonly CompactionDeferral _deferral;
    private bool? _isDeferred;

    public CompactionDeferralTests() => _deferral = new CompactionDeferral(_time, Duration, isDeferred => _isDeferred = isDeferred);

    [TestMethod]
    public void Deferral_OutlastsTheDelete_ByItsDuration()
    {
        _deferral.Look(isDeleting: true);
        _time.Advance(Duration);
        _deferral.Look(isDeleting: true);
        _time.Advance(Duration / 2);
        _deferral.Look(isDeleting: false);
        Assert.IsTrue(_isDeferred);

        _time.Advance(Duration / 2);
        _deferral.Look(isDeleting: false);
        Assert.IsFalse(_isDeferred);
    }

    [TestMethod]
    public void End_AllowsCompactionAtOnce()
    {
        _deferral.Look(isDeleting: true);
        _deferral.End();
        _deferral.Look(isDeleting: false);

        Assert.IsFalse(_isDeferred);
    }

    [TestMethod]
    public void Runtime_IsLeftAlone_WithoutADelete()
    {
        _time.Advance(Duration);
        _deferral.Look(isDeleting: false);
        _deferral.End();

        Assert.IsNull(_isDeferred);
    }
}
