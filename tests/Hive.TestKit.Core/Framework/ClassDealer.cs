using Xunit;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Hive.Testing;

/// <summary>
/// Runs the classes of a project, the slow ones first. If several hosts run the project, each class
/// runs in the first host that reaches it.
/// </summary>
internal sealed class ClassDealer(
    ITestAssembly assembly, IEnumerable<IXunitTestCase> tests, IMessageSink diagnostics, IMessageSink results,
    ITestFrameworkExecutionOptions options) : XunitTestAssemblyRunner(assembly, tests, diagnostics, results, options)
{
    protected override async Task AfterTestAssemblyStartingAsync()
    {
        await base.AfterTestAssemblyStartingAsync();
        TestCollectionOrderer = new SlowFirst();
    }

    protected override async Task<RunSummary> RunTestCollectionAsync(
        IMessageBus messageBus, ITestCollection testCollection, IEnumerable<IXunitTestCase> testCases,
        CancellationTokenSource cancellationTokenSource)
    {
        IEnumerable<Type> classes = testCases.Select(test => test.TestMethod.TestClass.Class.ToRuntimeType());
        bool isInQuickRun = classes.All(type => type.IsDefined(typeof(InQuickRunAttribute), inherit: true));
        var running = new RunningClass(NameOf(testCollection), isInQuickRun);
        if (!TryClaim(running.Name)) return new RunSummary();

        TestRun.Class = running;
        using var bus = new SkippingBus(messageBus);
        RunSummary summary = await base.RunTestCollectionAsync(bus, testCollection, testCases, cancellationTokenSource);
        if (!bus.HasFailure) TestLogs.Delete(running);
        return summary;
    }

    protected override Task BeforeTestAssemblyFinishedAsync()
    {
        TryClaim(TestRun.AllClaimed);
        return base.BeforeTestAssemblyFinishedAsync();
    }

    /// <summary>xunit names the collection of a single class "Test collection for CLASS".</summary>
    private static string NameOf(ITestCollection collection) => collection.DisplayName.Split(' ')[^1];

    private static bool TryClaim(string name)
    {
        if (TestRun.Claims is null) return true;
        string claim = Path.Combine(TestRun.Claims, name + TestRun.Claim);
        try
        {
            // Unlike a new file, which .NET locks in a second step, a link is made or refused in one.
            File.CreateSymbolicLink(claim, "/dev/null");
            return true;
        }
        catch (IOException) when (Path.Exists(claim))
        {
            return false;
        }
    }

    private sealed class SlowFirst : ITestCollectionOrderer
    {
        public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections)
        {
            using var list = new StreamReader(typeof(SlowFirst).Assembly.GetManifestResourceStream("slow-classes.txt")!);
            List<string> slow = [.. list.ReadToEnd().Split('\n').Reverse()];
            return [.. testCollections.OrderByDescending(one => slow.IndexOf(NameOf(one))).ThenBy(NameOf, StringComparer.Ordinal)];
        }
    }
}
