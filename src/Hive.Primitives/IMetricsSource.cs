namespace Hive;

/// <summary>A part of the process that adds its own metrics to <c>/metrics</c>.</summary>
public interface IMetricsSource
{
    /// <summary>Called from request threads, also in parallel.</summary>
    void Write(MetricsText text);

    /// <summary>Adds the facts by which rules judge this member. Rules read no metrics.</summary>
    MemberReport AddTo(MemberReport report) => report;
}
