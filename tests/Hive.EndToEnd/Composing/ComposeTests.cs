using System.Formats.Tar;
using System.Text.Json.Nodes;
using Hive.EndToEnd.Systems;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Composing;

/// <summary>An owner ships <c>compose.yaml</c> to a real node. A script stands in for the engine that builds.</summary>
public sealed class ComposeTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Apply = "apply -f compose.yaml --wait --settle 2s";
    private const int Clerk = 1000;

    private LoneMachine _machine = null!;

    private string Folder => Path.Combine(_machine.Folder, "project");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_machine is not null) await _machine.DisposeAsync();
    }

    [Fact]
    public async Task A_Compose_file_runs_and_keeps_its_data_through_versions()
    {
        _machine = await LoneMachine.StartAsync(Environment.GetEnvironmentVariable("HIVE_COMPOSE_ENGINE") ?? "runc");
        await PrepareAsync();

        Assert.Contains("would start", await MustAsync("plan -f compose.yaml"), StringComparison.Ordinal);
        await MustAsync(Apply);
        Assert.Equal(("version 1", "version 1"), (await VisitAsync(8080), await VisitAsync(80)));
        await CheckInsideAsync();
        await CopyAsync();

        await ShellAsync("order-db", "echo -n sold >/data/stock");
        Write("uploads/photo", "changed at home");
        Assert.DoesNotMatch("created|configured|deleted|copying", await MustAsync(Apply));

        await ShipAndRollBackAsync();

        await MustAsync("delete -f compose.yaml");
        Assert.Empty((await _machine.Client.GetAsync("/api/v1/namespaces/shop/pods", default)).Body!.Items());
        await MustAsync("apply -f compose.yaml");
        Assert.Equal("soldphoto", await ShellAsync("order-db", "cat /data/stock /uploads/photo"));

        await RefuseHarmToVolumesAsync();
        await ShipUnderTheSameTagAsync();
        await KeepVolumeOfImageAsync();
        await LoadAndRunOnceAsync();
    }

    [Fact]
    public async Task Tag_changes_only_by_a_pull_and_a_large_folder_arrives()
    {
        const string ApplyNews = "apply -f news --wait --settle 0s";
        _machine = await LoneMachine.StartAsync("runc");
        await using ScriptedRegistry registry = await ScriptedRegistry.StartAsync(Workload.BindRegistry(_machine.Place));
        void Publish(string page)
        {
            byte[] layer = LayerOf("www", page);
            registry.Publish("latest", TestLayers.Config(new JsonObject { ["Env"] = new JsonArray("PATH=/bin") }, layer), [layer]);
        }
        async Task<string> ReadAsync() => await MustAsync("exec --compose news web -- cat /www/index.html /site/page");

        Publish("old ");
        Write("news/site/photo", new string('x', 200_000));
        Write("news/site/page", "first");
        Write("news/compose.yaml", $"""
            services:
              web:
                image: {registry.Address.Authority}/news
                command: sleep 3600
                stop_signal: SIGKILL
                volumes: ["./site:/site:ro"]
            """);
        await _machine.Client.UntilNodesAreReadyAsync(1);
        await MustAsync(ApplyNews);

        Publish("new ");
        Write("news/site/page", "second");
        await MustAsync(ApplyNews);
        Assert.Equal("old second", await ReadAsync());

        await MustAsync(ApplyNews + " --pull");
        Assert.Equal("new second", await ReadAsync());

        await MustAsync("rollback -n news deploy/web --yes --wait --settle 0s");
        await MustAsync("restart --compose news web --wait --settle 0s");
        Assert.Equal("old second", await ReadAsync());
    }

    /// <summary>One project passes its visitors to the replicas of another one, at an address that it resolves once.</summary>
    [Fact]
    public async Task Projects_share_a_network_and_a_wait_asks_the_front()
    {
        _machine = await LoneMachine.StartAsync(Environment.GetEnvironmentVariable("HIVE_COMPOSE_ENGINE") ?? "runc");
        await PrepareAsync();
        const string ApplySite = "apply -f site --wait --settle 0s", ApplyFront = "apply -f front --wait --settle 0s";
        const string Site = """
            services:
              app:
                image: store
                command: httpd -f -p 9000 -h /pages
                stop_signal: SIGKILL
                scale: 2
                networks: [edge]
                healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://ann:${PASSWORD}@127.0.0.1:9000/"], interval: 1s}
                post_start: [{command: rm /bin/sh}]
                volumes: ["./pages:/pages:ro"]
              hidden: {image: store, command: httpd -f -p 9000 -h /www, stop_signal: SIGKILL}
            networks: {edge: {name: edge}}
            """;
        Write("site/compose.yaml", Site);
        Write("site/.env", "PASSWORD=sesame");
        Write("site/pages/index.html", "first");
        Write("front/compose.yaml", """
            services:
              front:
                image: store
                command: sh -c 'mkdir -p /w/cgi-bin; cp /page /w/cgi-bin/index.cgi; chmod +x /w/cgi-bin/*; exec httpd -f -p 80 -h /w'
                stop_signal: SIGKILL
                ports: ["8082:80"]
                networks: [edge]
                volumes: ["./page:/page:ro"]
            networks: {edge: {external: true}}
            """);
        Write("front/page", """
            #!/bin/sh
            [ -s /address ] || timeout 2 wget -O /dev/null http://app:9000/ 2>&1 | sed -n 's/^Connecting.*(\(.*\))$/\1/p' >/address
            page=$([ -s /address ] && wget -q -O - http://$(cat /address)/) || printf 'Status: 502 Bad Gateway\r\n'
            printf '\r\n%s' "$page"
            """);
        await MustAsync("apply -f front");
        await _machine.Client.UntilSaysAsync("/apis/apps/v1/namespaces/front/deployments/front", "\"readyReplicas\"");
        await _machine.Client.UntilSaysAsync("/api/v1/namespaces/front/services/front-ports", "\"ingress\"");
        (await RunAsync(ApplyFront + " --timeout 0s")).MustFail("GET /");

        Assert.Contains("network edge: shared with front", await MustAsync(ApplySite), StringComparison.Ordinal);
        await MustAsync(ApplyFront);
        Write("site/pages/index.html", "second");
        await MustAsync(ApplySite);

        Assert.Equal("second", await VisitAsync(8082));
        Assert.DoesNotContain("sesame", await MustAsync("get -n site deployments,pods -o json"), StringComparison.Ordinal);
        (await RunAsync("exec --compose site app -- cat /pages/..data/index.html")).MustFail("No such file");
        (await RunAsync("exec --compose front front -- timeout 1 wget -q -O - http://hidden.site:9000/")).MustFail("");

        await RollBackEndedServerAsync();
        await RenameDuringCommandAsync(Site);
    }

    private async Task RollBackEndedServerAsync()
    {
        const string Deployment = "/apis/apps/v1/namespaces/site/deployments/once";
        Write("ends/compose.yaml", "{name: site, services: {once: {image: store, command: sleep 0}}}");
        await MustAsync("apply -f ends --wait --settle 0s");
        await _machine.Client.UntilSaysAsync(Deployment, "\"spec\":{\"replicas\":0");
        Write("ends/compose.yaml", "{name: site, services: {once: {image: store, command: sleep 3600, stop_signal: SIGKILL}}}");
        await MustAsync("apply -f ends");

        Assert.DoesNotContain("replicas", await MustAsync("rollback -n site deploy/once --dry-run"), StringComparison.Ordinal);
    }

    /// <summary>The front has the address of the former name, and the apply must not take the command for an orphan.</summary>
    private async Task RenameDuringCommandAsync(string site)
    {
        const string Waiter = "until [ -e /go ]; do sleep 0.2; done; echo migrated";
        Task<ToolResult> run = RunAsync("run -f site hidden -i -- sh", input: Waiter);
        await _machine.Client.UntilSaysAsync("/apis/batch/v1/namespaces/site/jobs", "\"ready\":1");
        string renamed = site.Replace("app:", "www:\n    container_name: app", StringComparison.Ordinal);
        Write("site/compose.yaml", renamed.Replace("scale: 2", "scale: 1", StringComparison.Ordinal));

        await MustAsync("apply -f site --remove-orphans --wait --settle 2s");

        Assert.Equal("second", await VisitAsync(8082));
        string job = (await MustAsync("get -n site jobs -o name")).Trim();
        await MustAsync($"exec -n site {job} -- mkdir /go");
        Assert.Equal("migrated\n", (await run).Must().Output);
    }

    private async Task LoadAndRunOnceAsync()
    {
        Write("once/compose.yaml", """
            name: shop
            services:
              My_step:
                image: store
                command: sh -c 'echo -n + >>/old/rows; cat /old/rows'
                environment: {WORD: sesame}
                volumes: ["old_rows:/old:nocopy"]
            volumes: {old_rows: }
            """);
        await File.WriteAllBytesAsync($"{Folder}/old.tar", TestLayers.Of(TestLayers.File("rows", "loaded")));
        await MustAsync("volume load old_rows old.tar --compose once");

        Assert.Contains("my-step: has completed", await MustAsync("apply -f once --wait --settle 3s"), StringComparison.Ordinal);
        Assert.Equal("loaded+", (await MustAsync("logs --compose once My_step")).Trim());

        ToolResult run = await RunAsync("run -f once My_step -i -- sh", input: "echo $WORD $(cat /old/rows); exit 3");
        Assert.Equal((3, "sesame loaded+\n"), (run.ExitCode, run.Output));
        Assert.DoesNotContain("-run-", await MustAsync("get -n shop jobs,pods,services,networkpolicies"), StringComparison.Ordinal);
    }

    private async Task RefuseHarmToVolumesAsync()
    {
        Write("renamed/compose.yaml", """
            name: shop
            services: {pg: {image: store, volumes: ["orders:/data"]}}
            volumes: {orders: {external: true}}
            """);
        (await RunAsync("apply -f renamed/compose.yaml")).MustFail("two writers");

        Write("covered/compose.yaml", """
            name: shop
            services: {order_db: {image: store, volumes: ["../settings:/uploads:ro"]}}
            """);
        (await RunAsync("apply -f covered/compose.yaml")).MustFail("read-only files");

        Write("moved/compose.yaml", """
            name: shop
            services: {order_db: {image: store, volumes: ["../uploads:/uploads"]}}
            """);
        (await RunAsync("apply -f moved/compose.yaml")).MustFail("would get the new claim");
    }

    private async Task ShipUnderTheSameTagAsync()
    {
        Write("tool/compose.yaml", "services: {tool: {image: store, command: sleep 3600, stop_signal: SIGKILL}}");
        const string ApplyTool = "apply -f tool/compose.yaml -n shop --wait --settle 0s";
        await MustAsync(ApplyTool);

        Build("www", "version 4");
        await MustAsync("image push ./source.tar --name store");
        await MustAsync(ApplyTool);

        Assert.Equal("version 4", await ShellAsync("tool", "cat /www/index.html"));
    }

    private async Task KeepVolumeOfImageAsync()
    {
        const string ApplyCache = "apply -f cache/compose.yaml --wait --settle 0s";
        Write("cache/compose.yaml", """
            name: shop
            services:
              cache: {image: cache, command: httpd -f -p 9000 -h /data, ports: ["8081:9000"], stop_signal: SIGKILL}
            """);
        Build("www", "version 5", volumes: new JsonObject { ["/data"] = new JsonObject() });
        await MustAsync("image push ./source.tar --name cache");
        await MustAsync(ApplyCache);

        (await RunAsync("rollback -n shop deploy/cache --yes")).MustFail("no earlier version");
        await ShellAsync("cache", "echo -n ' and pears' >>/data/stock");
        Assert.DoesNotMatch("created|configured", await MustAsync(ApplyCache));
        await MustAsync("restart -n shop deploy/cache --wait --settle 0s");

        Assert.Equal("apples and pears", await ShellAsync("cache", "cat /data/stock"));
    }

    private async Task CheckInsideAsync()
    {
        const string Report = "echo $(id -u) $WORD $(cat /run/secrets/key /settings/a/b) $(wget -q -O - http://db.inner:9000/stock)";
        Assert.Equal("1000 $(se$$ame) $(se$$ame)blue apples\n", await ShellAsync("web", Report));

        const string Calls = "wget -q -O - http://web:8000/; timeout 1 wget -q -O - http://order_db:9000/stock; true";
        Assert.Equal("version 1", await ShellAsync("stranger", Calls));
    }

    private async Task CopyAsync()
    {
        string large = new('x', 3 << 20);
        Write("out/inner/large file", large);

        await MustAsync("cp -n shop out deploy/order-db:/data");
        await MustAsync("cp -n shop deploy/order-db:/data/out back");
        await MustAsync("cp -n shop deploy/web:/settings/a/b back");

        Assert.Equal(large, await File.ReadAllTextAsync($"{Folder}/back/inner/large file"));
        Assert.Equal("blue", await File.ReadAllTextAsync($"{Folder}/back/b"));
        (await RunAsync("cp -n shop out deploy/web:/settings")).MustFail("not complete");
    }

    private async Task ShipAndRollBackAsync()
    {
        Build("www", "version 2");
        Assert.Contains("deployment.apps/order-db unchanged", await MustAsync(Apply), StringComparison.Ordinal);
        Assert.Equal("version 2", await VisitAsync(8080));

        Build("elsewhere", "version 3");
        await MustAsync("apply -f compose.yaml");
        await _machine.Client.UntilSaysAsync("/hive/v1/why?namespace=shop", "change directory");
        ToolResult broken = await RunAsync(Apply + " --timeout 0s");
        Assert.Equal(1, broken.ExitCode);
        Assert.Contains("can't change directory", broken.Output, StringComparison.Ordinal);

        await MustAsync("rollback -n shop deploy/web --yes --wait --settle 0s");
        Assert.Equal("version 2", await VisitAsync(80));
        Assert.Contains("can't change directory", await MustAsync("logs -n shop deploy/web --since 1h"), StringComparison.Ordinal);
    }

    private async Task PrepareAsync()
    {
        Write(".env", "WORD='$(se$$ame)'\n");
        Write("settings/a/b", "blue");
        Write("uploads/photo", "photo");
        File.Copy($"{Tool.Repository}/tests/Hive.EndToEnd/Composing/compose.yaml", $"{Folder}/compose.yaml");
        Platform.ProgramFile.Write($"{Folder}/docker", """
            #!/bin/sh
            case $1 in build) cp "$4/source.tar" built.tar ;; save) mv built.tar "${2#--output=}" ;; *) exit 1 ;; esac
            """u8.ToArray());
        Build("www", "version 1");
        await _machine.Client.UntilNodesAreReadyAsync(1);
        await MustAsync("image push ./source.tar --name store");
    }

    private static byte[] LayerOf(string folder, string page) =>
        TestLayers.Of(
        [
            TestLayers.File("bin/busybox", File.ReadAllBytes("/bin/busybox"), 0b111_101_101),
            .. "sh cat chmod cp httpd id mkdir mv printf rm sed sleep tar timeout wget".Split(' ')
                .Select(name => TestLayers.Link(TarEntryType.SymbolicLink, "bin/" + name, "busybox")),
            TestLayers.File("etc/passwd", $"root:x:0:0::/:/bin/sh\nclerk:x:{Clerk}:{Clerk}::/:/bin/sh\n"),
            new PaxTarEntry(TarEntryType.Directory, "data") { Uid = Clerk },
            new PaxTarEntry(TarEntryType.RegularFile, "data/stock") { Uid = Clerk, DataStream = new MemoryStream("apples"u8.ToArray()) },
            TestLayers.File($"{folder}/index.html", page),
        ]);

    private void Build(string folder, string page, JsonObject? volumes = null)
    {
        using FileStream file = File.Create($"{Folder}/source.tar");
        var defaults = new JsonObject { ["Env"] = new JsonArray("PATH=/bin"), ["Volumes"] = volumes };
        TestLayers.Archive("shop:latest", defaults, LayerOf(folder, page)).CopyTo(file);
    }

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{Folder}/{name}")!);
        File.WriteAllText($"{Folder}/{name}", text);
    }

    /// <summary>Asks once, because the command before it has promised that the shop serves.</summary>
    private async Task<string> VisitAsync(int port)
    {
        using var visitor = new HttpClient(Probe.Handler(null, _machine.Place));
        visitor.DefaultRequestHeaders.Host = "shop.test";
        return await visitor.GetStringAsync($"http://{_machine.Address}:{port}/");
    }

    private async Task<string> ShellAsync(string service, string script) =>
        (await _machine.HiveAsync("exec", "-n", "shop", $"deploy/{service}", "--", "sh", "-c", script)).Output;

    private async Task<string> MustAsync(string line) => (await RunAsync(line)).Must().Output;

    private async Task<ToolResult> RunAsync(string line, string? input = null)
    {
        var variables = new Dictionary<string, string> { ["PATH"] = $"{Folder}:{Environment.GetEnvironmentVariable("PATH")}" };
        string[] words = [$"--net={_machine.Place}", Tool.Hive, "--kubeconfig", $"{_machine.Folder}/state/kubeconfig", .. line.Split(' ')];
        ToolResult result = await Tool.RunAsync("nsenter", words, variables, input: input, folder: Folder);
        output.WriteLine($"$ hive {line}\n{result.All}");
        return result;
    }
}
