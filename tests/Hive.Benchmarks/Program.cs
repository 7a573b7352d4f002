using System.Runtime.InteropServices;
using Hive.Benchmarks.Churn;
using Hive.Benchmarks.Consensus;
using Hive.Benchmarks.Cost;
using Hive.Benchmarks.Edge;
using Hive.Benchmarks.Etcd;
using Hive.Benchmarks.Failover;
using Hive.Benchmarks.History;
using Hive.Benchmarks.Kubernetes;
using Hive.Benchmarks.Member;
using Hive.Benchmarks.Nodes;
using Hive.Benchmarks.Page;
using Hive.Benchmarks.Patience;
using Hive.Benchmarks.Pods;
using Hive.Benchmarks.Rivals;
using Hive.Benchmarks.Scale;
using Hive.Benchmarks.Scheduling;
using Hive.Benchmarks.Store;
using Hive.Benchmarks.Why;

// Figures are measured with the defaults of Hive.
Hive.TestKit.TestCluster.DefaultNodeTimeout = null;
using var stop = new CancellationTokenSource();
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
try
{
    return args switch
    {
        ["pauses", "--member", .. var rest] => await MemberPauses.RunAsync(rest, stop.Token),
        ["pauses", .. var rest] => StorePauses.Run(rest),
        ["store", .. var rest] => StoreBenchmarks.Run(rest),
        ["etcd", .. var rest] => await EtcdComparison.RunAsync(rest, stop.Token),
        ["go-client", .. var rest] => await GoClientComparison.RunAsync(rest, stop.Token),
        ["consensus", .. var rest] => await ConsensusComparison.RunAsync(rest, stop.Token),
        [MemberProgram.Name, .. var rest] => await MemberProgram.RunAsync(rest),
        ["failover", .. var rest] => await FailoverRun.RunAsync(rest, stop.Token),
        ["elections", .. var rest] => await ElectionComparison.RunAsync(rest, stop.Token),
        ["kubernetes", .. var rest] => await ApiComparison.RunAsync(rest, stop.Token),
        ["scheduler", .. var rest] => await SchedulerRates.RunAsync(rest, stop.Token),
        ["pods", .. var rest] => await PodStarts.RunAsync(rest, stop.Token),
        ["nodes", .. var rest] => await NodeComparison.RunAsync(rest, stop.Token),
        ["cost", .. var rest] => await CostComparison.RunAsync(rest, stop.Token),
        ["rivals"] => await RivalComparison.RunAsync(stop.Token),
        ["edge", .. var rest] => await EdgeComparison.RunAsync(rest, stop.Token),
        ["flood", .. var rest] => await FloodRun.RunAsync(rest, stop.Token),
        ["churn", .. var rest] => await ChurnRun.RunAsync(rest, stop.Token),
        ["scale", .. var rest] => await ScaleRun.RunAsync(rest, stop.Token),
        [DroneProcess.Name, var pki, var count, .. var queens] => await DroneProcess.ServeAsync(pki, count, queens, stop.Token),
        ["past", .. var rest] => await PastReads.RunAsync(rest, stop.Token),
        ["timeline", .. var rest] => await TimelineCost.RunAsync(rest, stop.Token),
        ["why", .. var rest] => await WhyRun.RunAsync(rest, stop.Token),
        ["patience", .. var rest] => await PatienceRun.RunAsync(rest, stop.Token),
        ["pull", .. var rest] => await PullComparison.RunAsync(rest, stop.Token),
        ["page", var results] => PageCommand.Run(results),
        _ => Usage(),
    };
}
catch (OperationCanceledException) when (stop.IsCancellationRequested)
{
    // All started processes have been stopped here.
    return 130;
}

void Stop(PosixSignalContext signal)
{
    signal.Cancel = true;
    stop.Cancel();
}

static int Usage()
{
    Console.Error.WriteLine(
        $"""
        usage: Hive.Benchmarks store [--keys N]
                 the state machine alone, in this process: rates, allocations, pauses
               Hive.Benchmarks pauses [--keys N]
                 what holds up a stream of puts into a large store: snapshot, large range, compaction; import time
        {MemberPauses.Usage}
        {EtcdComparison.Usage}
        {GoClientComparison.Usage}
        {ConsensusComparison.Usage}
        {FailoverRun.Usage}
        {ElectionComparison.Usage}
        {ApiComparison.Usage}
        {SchedulerRates.Usage}
        {PodStarts.Usage}
        {NodeComparison.Usage}
        {CostComparison.Usage}
        {RivalComparison.Usage}
        {EdgeComparison.Usage}
        {FloodRun.Usage}
        {ChurnRun.Usage}
        {ScaleRun.Usage}
        {PastReads.Usage}
        {TimelineCost.Usage}
        {WhyRun.Usage}
        {PatienceRun.Usage}
        {PullComparison.Usage}
        {PageCommand.Usage}
        """);
    return 2;
}
