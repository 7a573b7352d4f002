using System.Buffers;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Runtimes.Process;
using Hive.Drone.Serving.Streams;
using Hive.Drone.Shell;
using Hive.Drone.Usage;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Primitives;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Hive.Drone.Serving;

/// <summary>The drone's own port. Health checks are public; tasks, logs and pods are for queens.</summary>
internal sealed class DroneServer : IAsyncDisposable
{
    /// <summary>Does not escape quotation marks, because the text is meant for users.</summary>
    private static readonly JsonSerializerOptions PlainText = new()
    {
        MaxDepth = DeepJson.Depth,
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };
    private readonly WebApplication _app;
    private readonly DroneOptions _options;
    private readonly IContainerRuntime _runtime;
    private readonly TokenReviews _tokens;
    private readonly CallerRules _callers;
    private readonly TaskEndpoint _tasks;
    private readonly CommandEndpoints _commands;
    private readonly PortEndpoints _ports;
    private readonly LogEndpoint _logs;
    private readonly ServedNode _node;

    private DroneServer(DroneOptions options, IContainerRuntime runtime, IQueenLink link, ServedNode node)
    {
        _node = node;
        _options = options;
        _runtime = runtime;
        _tokens = new TokenReviews(link, options.NodeName, options.Clock);
        var trust = new CertificateTrust(options.Authority, options.Clock);
        _callers = new CallerRules(trust, link, _tokens, options.History, options.NodeName);
        _tasks = new TaskEndpoint(options.PrintTask);
        _commands = new CommandEndpoints(runtime, node.Volumes.Pauses);
        _ports = new PortEndpoints(runtime);
        _logs = new LogEndpoint(runtime, options.Clock);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.ClearProviders();
        var tls = new OptionalTls(options.Certificate);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestBodySize = DroneLimits.RequestBytes;
            kestrel.Limits.MaxRequestLineSize = DroneLimits.RequestLineBytes;
            kestrel.Limits.MaxConcurrentConnections = kestrel.Limits.MaxConcurrentUpgradedConnections =
                Math.Min(DroneLimits.Connections, Platform.DescriptorBudget.Claim().Api / 2);
            kestrel.Listen(options.Listen, listen =>
            {
                listen.Protocols = Microsoft.AspNetCore.Server.Kestrel.Core.HttpProtocols.Http1;
                listen.Use(next => connection => tls.ServeAsync(connection, next));
            });
        });
        builder.Services.AddRoutingCore();
        _app = builder.Build();
        _app.Run(ServeAsync);
    }

    public int Port { get; private set; }

    /// <summary>True if this drone can do its work.</summary>
    public bool IsReady => _node.IsReady();

    /// <summary>Null before the first measurement.</summary>
    private UsageFigures? Figures => _node.Meter.Figures;

    /// <exception cref="IOException">The port is in use or not permitted.</exception>
    public static async Task<DroneServer> StartAsync(
        DroneOptions options, IContainerRuntime runtime, IQueenLink link, ServedNode node, CancellationToken cancellation)
    {
        var server = new DroneServer(options, runtime, link, node);
        await server._app.StartAsync(cancellation);
        string address = server._app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();
        server.Port = new Uri(address.Replace("[::]", "localhost", StringComparison.Ordinal)
            .Replace("0.0.0.0", "localhost", StringComparison.Ordinal)).Port;
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        await _app.StopAsync(limit.Token);
        await _app.DisposeAsync();
        _tokens.Dispose();
    }

    private async Task ServeAsync(HttpContext context)
    {
        string path = context.Request.Path.Value ?? "/";
        if (path is "/healthz" or "/readyz" or "/livez")
        {
            if (!HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method))
            {
                await RefuseAsync(context, 405, "only GET is allowed here");
            }
            else
            {
                await JsonAsync(context, 200, new JsonObject
                {
                    ["status"] = IsReady ? "READY" : "NOT_READY",
                    ["version"] = HiveVersion.Text,
                    ["mode"] = "DRONE",
                });
            }
            return;
        }
        if (path == "/submit_task")
        {
            await RefuseAsync(context, 400, "in drone mode, not taking submissions");
            return;
        }
        if (path.StartsWith("/replicas/", StringComparison.Ordinal))
        {
            // The record of the volume says who may call.
            await _node.Volumes.Replicas.ServePrimaryAsync(context, path.Split('/')[2..]);
            return;
        }
        if (path.Split('/') is ["", "transfers", var folder])
        {
            // A queen's offer says who may call.
            await AnswerAsync(context, _node.Volumes.ServePeerAsync(context, folder));
            return;
        }
        (int code, string reason) = await _callers.JudgeAsync(context, path, context.RequestAborted);
        if (code != 0)
        {
            await RefuseAsync(context, code, reason);
            return;
        }
        string[] parts = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        switch (parts)
        {
            case ["do_task"]: await DoTaskAsync(context); break;
            case ["containerLogs", ..] when _logs.ProblemOf(context.Request.Query) is { Length: > 0 } problem:
                await RefuseAsync(
                context, 400, problem); break;
            case ["containerLogs", var ns, var pod, var container]:
                await WithPodAsync(context, ns, pod,
                found => _logs.ServeAsync(context, found, container)); break;
            case ["mergedLogs", var ns, var pod]:
                await AnswerAsync(context, MergedLogEndpoint.ServeAsync(context, _node.FormerLogs, ns, pod, _options.Clock.GetUtcNow()));
                break;
            case ["exec", var ns, var pod, var container]:
                await WithPodAsync(context, ns, pod,
                found => _commands.ExecAsync(context, found, container)); break;
            case ["attach", var ns, var pod, var container]:
                await WithPodAsync(context, ns, pod,
                found => _commands.AttachAsync(context, found, container)); break;
            case ["dial", var ns, var pod, var port]:
                await WithPodAsync(context, ns, pod,
                found => _ports.DialAsync(context, found, port)); break;
            case ["portforward", var ns, var pod]:
                await WithPodAsync(context, ns, pod,
                found => _ports.ForwardAsync(context, found)); break;
            case ["portforward", "dns"]:
                await AnswerAsync(context, PortEndpoints.ForwardToDnsAsync(context, _options.ClusterDns()));
                break;
            case ["images"]: await AnswerAsync(context, _node.Images.ServeAsync(context)); break;
            case ["images", "content"]: await AnswerAsync(context, _node.Images.GiveAsync(context)); break;
            case ["volumes", .. var rest]: await AnswerAsync(context, _node.Volumes.ServeAsync(context, context.Request.Method, rest)); break;
            case ["standby"]: await AnswerAsync(context, _node.Volumes.Replicas.FollowAsync(context)); break;
            case ["successors"]: await AnswerAsync(context, _node.Successors.ServeAsync(context)); break;
            case ["runtime-trial"]: await TryRuntimeAsync(context); break;
            case ["pods"]: await PodsAsync(context); break;
            case ["metrics"] when context.Request.Headers.Accept == MemberReport.MediaType: await ReportAsync(context); break;
            case ["metrics"]: await MetricsAsync(context, WriteOwn); break;
            case ["metrics", "cadvisor"]: await MetricsAsync(context, text => ContainerFigures.WriteCadvisor(text, Figures)); break;
            case ["metrics", "resource"]: await MetricsAsync(context, text => ContainerFigures.WriteResource(text, Figures)); break;
            case ["metrics", "probes"]: await MetricsAsync(context, text => _node.Probes.Write(text, _node.Pods.Current)); break;
            case ["stats", "summary"] when Figures is { } figures: await SummarizeAsync(context, figures); break;
            case ["stats", "summary"]: await RefuseAsync(context, 503, "nothing has been measured yet; ask again in a few seconds"); break;
            default: await RefuseAsync(context, 404, $"this drone has no path {path}"); break;
        }
    }

    private Task SummarizeAsync(HttpContext context, UsageFigures figures)
    {
        bool isBrief = context.Request.Query["only_cpu_and_memory"] == "true";
        var summary = new StatsSummary(figures, isBrief ? null : _node.MeasureStorage());
        return JsonAsync(context, 200, summary.Of(_options.NodeName));
    }

    private async Task DoTaskAsync(HttpContext context)
    {
        if (!HttpMethods.IsPost(context.Request.Method))
        {
            await RefuseAsync(context, 405, "a task must be sent with POST");
            return;
        }
        using var body = new MemoryStream();
        try
        {
            await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        }
        catch (BadHttpRequestException failure)
        {
            await RefuseAsync(context, failure.StatusCode, failure.Message);
            return;
        }
        TaskBody task = TaskEndpoint.Read(body.GetBuffer().AsSpan(0, (int)body.Length));
        if (task.Problem.Length > 0)
        {
            await RefuseAsync(context, 400, task.Problem);
            return;
        }
        _tasks.Do(task);
        await JsonAsync(context, 200, new JsonObject { ["result"] = "OK" });
    }

    /// <summary>A pod with a built-in image shows that an engine works, but it runs without crun and runc.</summary>
    private async Task TryRuntimeAsync(HttpContext context)
    {
        string? problem = _runtime is ProcessRuntime builtIn ? await builtIn.TryPodAsync(context.RequestAborted) : null;
        if (problem is null) await JsonAsync(context, 200, new JsonObject { ["result"] = "OK" });
        else await RefuseAsync(context, 503, problem);
    }

    private async Task PodsAsync(HttpContext context)
    {
        var list = new ObjectList<Pod> { Items = [.. _node.Pods.Current.Where(p => p.Desired is not null).Select(p => p.Desired!.Pod)] };
        context.Response.ContentType = "application/json";
        await context.Response.Body.WriteAsync(HiveJson.Write(list), context.RequestAborted);
    }

    private void WriteOwn(MetricsText text)
    {
        DroneFigures.Write(text, _options.NodeName, IsReady, _node.Pods.Current);
        DroneFigures.WriteCertificate(text, CertificateLeft);
        foreach (IMetricsSource source in _options.MetricsSources) source.Write(text);
    }

    private TimeSpan CertificateLeft => _options.Certificate.Current.NotAfter.ToUniversalTime() - _options.Clock.GetUtcNow().UtcDateTime;

    private Task ReportAsync(HttpContext context)
    {
        var report = new MemberReport { CertificateSeconds = (long)CertificateLeft.TotalSeconds };
        context.Response.ContentType = MemberReport.MediaType;
        return context.Response.WriteAsync(MemberReportCodec.Write(report.With(_options.MetricsSources)), context.RequestAborted);
    }

    private static Task MetricsAsync(HttpContext context, Action<MetricsText> write)
    {
        var text = new MetricsText();
        write(text);
        context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        return context.Response.WriteAsync(text.ToString(), context.RequestAborted);
    }

    /// <summary>
    /// Finds a pod by name. If an old pod with the same name is still being stopped, returns the
    /// one that the API knows.
    /// </summary>
    private PodView? Find(string ns, string name) =>
        _node.Pods.Current.Where(p => p.Desired is not null && p.Desired.Namespace == ns && p.Desired.Name == name)
            .OrderBy(p => p.Desired!.Deleting).FirstOrDefault();

    private Task WithPodAsync(HttpContext context, string ns, string name, Func<PodView, Task<(int Code, string Reason)>> serve) =>
        AnswerAsync(context, Find(ns, name) is { } pod
            ? serve(pod)
            : Task.FromResult((404, $"pod {name} is not running on node {_options.NodeName}")));

    /// <summary>Sends an error. Zero means that the request was already answered.</summary>
    private static async Task AnswerAsync(HttpContext context, Task<(int Code, string Reason)> serving)
    {
        (int code, string reason) = await serving;
        if (code != 0) await RefuseAsync(context, code, reason);
    }

    private static Task RefuseAsync(HttpContext context, int code, string reason) =>
        JsonAsync(context, code, new JsonObject { ["result"] = "ERROR", ["reason"] = reason });

    internal static async Task JsonAsync(HttpContext context, int code, JsonObject body)
    {
        context.Response.StatusCode = code;
        context.Response.ContentType = "application/json";
        await context.Response.WriteAsync(body.ToJsonString(PlainText) + "\n", context.RequestAborted);
    }
}
