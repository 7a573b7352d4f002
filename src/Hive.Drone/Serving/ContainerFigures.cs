using System.Globalization;
using Hive.Drone.Usage;

namespace Hive.Drone.Serving;

/// <summary>
/// The usage of node and containers on <c>/metrics/cadvisor</c> and <c>/metrics/resource</c>, with the
/// names of a kubelet. Each sample has the time of its reading, so that rates are right.
/// </summary>
internal sealed class ContainerFigures(MetricsText text, UsageFigures figures)
{
    private const string Cpu = "Processor time so far.", WorkingSet = "Memory that cannot be taken away without harm.";
    private const string Start = "When the container started, in Unix time.";
    private const string NodeLabels = "container=\"\",id=\"/\",image=\"\",name=\"\",namespace=\"\",pod=\"\"";
    private const double Nanoseconds = 1e9;

    private static readonly (KernelCounter Counter, string Name, string Help)[] Details =
    [
        (KernelCounter.UserTime, "cpu_user_seconds_total", "Processor time in programs."),
        (KernelCounter.SystemTime, "cpu_system_seconds_total", "Processor time in the kernel."),
        (KernelCounter.Periods, "cpu_cfs_periods_total", "Periods in which the container ran under a limit."),
        (KernelCounter.ThrottledPeriods, "cpu_cfs_throttled_periods_total", "Periods in which it reached the limit."),
        (KernelCounter.ThrottledTime, "cpu_cfs_throttled_seconds_total", "Time that it waited because of the limit."),
        (KernelCounter.Memory, "memory_usage_bytes", "All memory, with cached files."),
        (KernelCounter.Anonymous, "memory_rss", "Memory that belongs to no file."),
        (KernelCounter.Cache, "memory_cache", "Memory of cached files."),
        (KernelCounter.Swap, "memory_swap", "Memory that was swapped out."),
        (KernelCounter.OutOfMemoryKills, "oom_events_total", "Processes that were killed for lack of memory."),
        (KernelCounter.Processes, "processes", "Processes in the container."),
        (KernelCounter.Threads, "threads", "Threads in the container."),
        (KernelCounter.Shares, "spec_cpu_shares", "Weight for processor time."),
        (KernelCounter.Quota, "spec_cpu_quota", "Microseconds of processor time in each period."),
        (KernelCounter.Period, "spec_cpu_period", "Microseconds of a period."),
        (KernelCounter.MemoryLimit, "spec_memory_limit_bytes", "The limit of memory, or 0."),
    ];

    private readonly long _at = figures.At.ToUnixTimeMilliseconds();

    /// <summary>The sample with <c>id="/"</c> is the node's. Traffic of the network belongs to a pod, and has no container.</summary>
    public static void WriteCadvisor(MetricsText text, UsageFigures? figures)
    {
        text.Gauge("machine_cpu_cores", "Number of logical processors.", Environment.ProcessorCount);
        text.Gauge("machine_memory_bytes", "Memory of the machine.", Shell.UsageReader.MemoryTotal);
        if (figures is not null) new ContainerFigures(text, figures).WriteCadvisor();
    }

    public static void WriteResource(MetricsText text, UsageFigures? figures)
    {
        text.Gauge("resource_scrape_error", "1 while nothing has been measured.", figures is null ? 1 : 0);
        if (figures is not null) new ContainerFigures(text, figures).WriteResource();
    }

    private static string LabelsOf(PodUsage pod) => $"namespace={MetricsText.Quoted(pod.Namespace)},pod={MetricsText.Quoted(pod.Name)}";

    /// <summary>Dashboards select by <c>image!=""</c> and <c>name!=""</c>, so the pod's own samples have those of a sandbox.</summary>
    private static string LabelsOf(PodUsage pod, ContainerUsage? container) =>
        $"container={MetricsText.Quoted(container?.Container ?? "")},"
        + $"id={MetricsText.Quoted($"/pods/{pod.Uid.Value}/{container?.Container}".TrimEnd('/'))},"
        + $"image={MetricsText.Quoted(container?.Image ?? Runtimes.BuiltInImages.Pause)},"
        + $"name={MetricsText.Quoted($"k8s_{container?.Container ?? "POD"}_{pod.Name}_{pod.Namespace}_{pod.Uid.Value}")},{LabelsOf(pod)}";

    private static double Seconds(UsageCounters counters) => counters.CpuNanoseconds / Nanoseconds;

    private void WriteCadvisor()
    {
        (string Labels, ContainerUsage Usage)[] all =
            [.. figures.Pods.SelectMany(pod => pod.Containers.Select(c => (LabelsOf(pod, c), c)))];
        IEnumerable<(string, double?)> Each(Func<ContainerUsage, double?> value) => all.Select(one => (one.Labels, value(one.Usage)));

        Family("container_cpu_usage_seconds_total", Cpu,
            [(NodeLabels, Seconds(figures.Machine)), .. Each(c => Seconds(c.Reading.Counters))]);
        Family("container_memory_working_set_bytes", WorkingSet, [(NodeLabels, figures.Machine.Bytes), .. Each(c => c.Amount.Bytes)]);
        Family("container_start_time_seconds", Start, Each(c => c.StartedAt?.ToUnixTimeSeconds()));
        Family("container_last_seen", "When the container was last measured.", Each(_ => figures.At.ToUnixTimeSeconds()));
        foreach ((KernelCounter counter, string name, string help) in Details)
        {
            double unit = name.EndsWith("_seconds_total", StringComparison.Ordinal) ? Nanoseconds : 1;
            Family("container_" + name, help, Each(c => c.Reading.Details.TryGetValue(counter, out long value) ? value / unit : null));
        }
        void Disks(string name, string help, Func<DiskTraffic, double?> value) => Family($"container_fs_{name}_total", help,
            all.SelectMany(one => one.Usage.Reading.Disks.Select(d => ($"{one.Labels},device={MetricsText.Quoted(d.Device)}", value(d)))));

        Disks("reads", "Reads from a disk.", disk => disk.Reads);
        Disks("reads_bytes", "Bytes read from a disk.", disk => disk.ReadBytes);
        Disks("writes", "Writes to a disk.", disk => disk.Writes);
        Disks("writes_bytes", "Bytes written to a disk.", disk => disk.WrittenBytes);
        WriteLinks("receive", link => link.Received);
        WriteLinks("transmit", link => link.Sent);
    }

    private void WriteLinks(string direction, Func<LinkTraffic, LinkCounters> counters)
    {
        void Links(string name, string help, Func<LinkCounters, double?> value) =>
            Family($"container_network_{direction}_{name}_total", help,
            from pod in figures.Pods
            from link in pod.Containers.Select(container => container.Reading.Links).FirstOrDefault(links => !links.IsEmpty, [])
            select ($"{LabelsOf(pod, null)},interface={MetricsText.Quoted(link.Name)}", value(counters(link))));

        Links("bytes", "Bytes of the pod's interface.", link => link.Bytes);
        Links("packets", "Packets of the pod's interface.", link => link.Packets);
        Links("errors", "Errors of the pod's interface.", link => link.Errors);
        Links("packets_dropped", "Packets that the pod's interface has dropped.", link => link.Dropped);
    }

    private void WriteResource()
    {
        IEnumerable<(string, double?)> Each(Func<ContainerUsage, double?> value) => figures.Pods.SelectMany(pod =>
            pod.Containers.Select(container => ($"container={MetricsText.Quoted(container.Container)},{LabelsOf(pod)}", value(container))));
        IEnumerable<(string, double?)> Sums(Func<ContainerUsage, double?> value) =>
            figures.Pods.Select(pod => (LabelsOf(pod), pod.Containers.Sum(value)));

        Family("node_cpu_usage_seconds_total", Cpu, [("", Seconds(figures.Machine))]);
        Family("node_memory_working_set_bytes", WorkingSet, [("", figures.Machine.Bytes)]);
        Family("pod_cpu_usage_seconds_total", Cpu, figures.Pods.Select(pod => (LabelsOf(pod), (double?)(pod.CpuNanoseconds / 1e9))));
        Family("pod_memory_working_set_bytes", WorkingSet, Sums(container => container.Amount.Bytes));
        Family("container_cpu_usage_seconds_total", Cpu, Each(container => Seconds(container.Reading.Counters)));
        Family("container_memory_working_set_bytes", WorkingSet, Each(container => container.Amount.Bytes));
        Family("container_start_time_seconds", Start, Each(container => container.StartedAt?.ToUnixTimeSeconds()));
    }

    private void Family(string name, string help, IEnumerable<(string Labels, double? Value)> samples)
    {
        text.Family(name, name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge", help);
        foreach ((string labels, double? value) in samples.Where(sample => sample.Value is not null))
        {
            text.Sample(name, labels, string.Create(CultureInfo.InvariantCulture, $"{value} {_at}"));
        }
    }
}
