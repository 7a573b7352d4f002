using Hive.Api.Branches;
using Hive.Store;

namespace Hive.Api.Tests.Hosting;

/// <summary>Every plan has one pod in the namespace shop. A plan that loses a node runs until its client leaves.</summary>
public sealed class GatedRehearsals : IRehearsals
{
    private int _running;

    public int Running => Volatile.Read(ref _running);

    public byte[] Run(PlanRun run)
    {
        Interlocked.Increment(ref _running);
        try
        {
            SpinWait.SpinUntil(() => run.LostNodes.Count == 0 || run.LimitReached() is not null);
            return """{"pods":[{"namespace":"shop"}]}"""u8.ToArray();
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    public byte[]? Explain(StoreSnapshot now, string space, string pod, CancellationToken cancellation) => "{}"u8.ToArray();
}
