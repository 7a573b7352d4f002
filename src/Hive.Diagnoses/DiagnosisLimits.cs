namespace Hive.Diagnoses;

/// <summary>Sizes of answers, and how long a state may last before it counts as a trouble.</summary>
public static class DiagnosisLimits
{
    /// <summary>Maximum number of troubles that one answer explains. Each costs reads of the timeline.</summary>
    public const int Troubles = 200;

    /// <summary>Maximum steps of the rules for one namespace, in an answer for all namespaces and in one for it alone.</summary>
    public const long StepsAmongAll = 10_000_000, StepsAlone = 50_000_000;

    /// <summary>Maximum steps of the searches in the timeline for one namespace.</summary>
    public const long StepsInTimeline = 5_000_000;

    /// <summary>Maximum number of searches for a similar selector in a namespace, and of labels tried in each.</summary>
    public const int Hints = 10;

    /// <summary>Maximum number of affected objects that the JSON of a diagnosis lists.</summary>
    public const int Affected = 50;

    /// <summary>Maximum number of entries of one object that are searched for a change.</summary>
    public const int Entries = 100;

    /// <summary>Maximum number of a container's last lines.</summary>
    public const int Lines = 5;

    /// <summary>Maximum length of a message or a value that is quoted from the cluster.</summary>
    public const int Quote = 400;

    /// <summary>Maximum number of names in a sentence.</summary>
    public const int Names = 5;

    /// <summary>Maximum number of objects that are followed from a symptom, and of recent entries of one kind.</summary>
    public const int Neighbours = 20;

    /// <summary>Maximum number of changes that a trouble without a known cause lists.</summary>
    public const int LastChanges = 3;

    /// <summary>Times of pods are whole seconds, and come from the clocks of other machines.</summary>
    public static readonly TimeSpan Skew = TimeSpan.FromSeconds(2);

    /// <summary>For a workload that has lost its last ready pod, as in a restart.</summary>
    public static readonly TimeSpan Outage = TimeSpan.FromSeconds(20);

    /// <summary>For objects that refer to each other, and are applied one after another.</summary>
    public static readonly TimeSpan ShortGrace = TimeSpan.FromSeconds(10);

    /// <summary>For work that a controller or a drone has to do.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    /// <summary>For a program that is starting, and for the first metrics.</summary>
    public static readonly TimeSpan StartGrace = TimeSpan.FromMinutes(2);

    /// <summary>For a wait without any sign of failure, such as a large image.</summary>
    public static readonly TimeSpan LongGrace = TimeSpan.FromMinutes(5);

    /// <summary>After this time, an unused port or a workload without replicas counts as intended.</summary>
    public static readonly TimeSpan Habit = TimeSpan.FromDays(1);

    /// <summary>Maximum time between a change and a failure, if nothing else connects the two.</summary>
    public static readonly TimeSpan Suspicion = TimeSpan.FromMinutes(10);
}
