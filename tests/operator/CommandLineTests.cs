using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Operator.Tests;

[TestClass]
public sealed class CommandLineTests
{
    [TestMethod]
    [DataRow("", 1)]
    [DataRow("--in-cluster false", 1)]
    [DataRow("--in-cluster --kubeconfig file", 1)]
    [DataRow("--in-cluster", 0)]
    [DataRow("--kubeconfig file", 0)]
    public void ApiServer_IsNamedInExactlyOneWay(string arguments, int mistakes) =>
        Assert.HasCount(mistakes, OperatorCommand.Create(new FakeTimeProvider()).Parse($"{arguments} --namespace shop --identity a").Errors);
}
