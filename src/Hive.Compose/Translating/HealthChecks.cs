namespace Hive.Compose;

/// <summary>Translates <c>healthcheck</c> to a readiness probe. As under Compose, a failing check restarts nothing.</summary>
internal static class HealthChecks
{
    private const int UsualSeconds = 30, UsualStartSeconds = 5, UsualRetries = 3, PortSeconds = 2;

    public static void Translate(ServiceScope service, ServicePorts ports)
    {
        if (service["healthcheck"] is not { } check)
        {
            ProbePort(service, ports);
            return;
        }
        var probe = new Probe
        {
            Exec = new() { Command = [.. CommandOf(check).Select(Programs.Literal)] },
            PeriodSeconds = OrUsual(check["interval"]?.AsSeconds(), UsualSeconds),
            TimeoutSeconds = OrUsual(check["timeout"]?.AsSeconds(), UsualSeconds),
            FailureThreshold = OrUsual(check["retries"]?.AsCount(), UsualRetries),
        };
        int startSeconds = OrUsual(check["start_interval"]?.AsSeconds(), UsualStartSeconds);
        bool startsFaster = check["start_period"]?.AsSeconds() > 0 && startSeconds < probe.PeriodSeconds;
        if (check["disable"].IsOn() || check.TextsOf("test") is ["NONE", ..]) return;
        if (probe.Exec.Command.Count == 0)
        {
            service.Remarks.Warn(check, "has no test, and Hive does not run the HEALTHCHECK of an image");
            ProbePort(service, ports);
            return;
        }
        service.Container = service.Container with
        {
            ReadinessProbe = probe,
            StartupProbe = startsFaster ? probe with { PeriodSeconds = startSeconds, FailureThreshold = int.MaxValue } : null,
        };
    }

    private static int OrUsual(int? given, int usual) => given > 0 ? given.Value : usual;

    private static string[] CommandOf(Element check) => check.TextsOf("test") switch
    {
        [] or ["NONE", ..] => [],
        ["CMD", .. var words] => words,
        ["CMD-SHELL", .. var words] => ["/bin/sh", "-c", .. words],
        _ => throw check.Require("test").Mistake("must begin with CMD, CMD-SHELL or NONE"),
    };

    /// <summary>Keeps visitors from a new pod that does not listen yet. Of several ports, some may be closed on purpose.</summary>
    private static void ProbePort(ServiceScope service, ServicePorts ports)
    {
        PodPort? main = ports.Web ?? (ports.Open.Count == 1 ? ports.Open[0] : null);
        if (main is not { Protocol: "TCP" }) return;
        var probe = new Probe { TcpSocket = new() { Port = main.Number }, PeriodSeconds = PortSeconds };
        service.Container = service.Container with { ReadinessProbe = probe };
    }
}
