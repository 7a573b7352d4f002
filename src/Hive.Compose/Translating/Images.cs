namespace Hive.Compose;

/// <summary>Translates <c>image</c>, <c>build</c> and <c>pull_policy</c>.</summary>
internal static class Images
{
    private static readonly (string Key, string Option)[] Values =
        [("target", "--target"), ("network", "--network"), ("shm_size", "--shm-size")];

    private static readonly (string Key, string Option)[] Lists =
        [("cache_from", "--cache-from"), ("cache_to", "--cache-to"), ("tags", "--tag"), ("ssh", "--ssh")];

    /// <summary>The image of a service that names none.</summary>
    public static string NameOfBuild(string project, string service) => $"{project}-{service}".ToLowerInvariant();

    public static ImageBuild? Translate(ServiceScope service)
    {
        string image = service["image"]?.Text is { Length: > 0 } named
            ? named
            : NameOfBuild(service.Project.Source.Name, service.Source.Key);
        string? built = service.Project.Images.Built.GetValueOrDefault(image);
        string policy = PullPolicy(service);
        service.Pull = MayChange(service, image, policy) ? new ImagePull(image, IsAlways: policy == "Always") : null;
        string? digest = service.Pull is null ? null : service.Project.Images.Digests.GetValueOrDefault(service.Source.Key);
        string? fixedImage = built ?? (digest is null ? null : $"{image}@{digest}");
        service.Container = service.Container with
        {
            Image = fixedImage ?? image,
            ImagePullPolicy = fixedImage is null ? policy : "IfNotPresent",
        };
        // A built image gets a new tag with each version.
        if (built is null && service.Project.Images.Pushed.TryGetValue(service.Source.Key, out string? pushed))
        {
            service.PodAnnotations = service.PodAnnotations.With(ComposeNames.PushedVersionAnnotation, pushed);
        }
        if (service.Option("pull_secret") is { } secret)
        {
            service.Pod = service.Pod with { ImagePullSecrets = [new() { Name = secret.Text }] };
        }
        if (service["build"] is not { } build) return null;
        return new ImageBuild(image, build.Require("context").Text, [.. Options(service, build)], build["dockerfile_inline"]?.Text);
    }

    /// <summary>False for an image that has a digest, that Hive has built in, or that is built or pushed.</summary>
    private static bool MayChange(ServiceScope service, string image, string policy)
    {
        KnownImages known = service.Project.Images;
        bool isOwn = service["build"] is not null || known.Built.ContainsKey(image) || known.Pushed.ContainsKey(service.Source.Key);
        bool isFixed = image.Contains('@', StringComparison.Ordinal) || image.StartsWith("hive.io/", StringComparison.Ordinal);
        return !isOwn && !isFixed && policy != "Never";
    }

    private static string PullPolicy(ServiceScope service)
    {
        Element? policy = service["pull_policy"];
        static bool IsPeriodic(string text) => text is "daily" or "weekly" || text.StartsWith("every_", StringComparison.Ordinal);

        if (policy is not null && IsPeriodic(policy.Text))
        {
            service.Remarks.Warn(policy, "each apply asks the registry, as with always");
            return "Always";
        }
        return policy?.OneOf("always", "never", "missing", "if_not_present", "build") switch
        {
            "always" => "Always",
            "never" => "Never",
            _ => "IfNotPresent",
        };
    }

    private static IEnumerable<string> Options(ServiceScope service, Element build)
    {
        string context = build.Require("context").Text;
        if (build["dockerfile"] is { Text: not "Dockerfile" } file)
        {
            yield return "--file=" + (Path.IsPathRooted(context) ? LongForms.CleanPath(file.Text, context) : file.Text);
        }
        foreach ((string key, string option) in Values)
        {
            if (build[key] is { } value) yield return $"{option}={value.Text}";
        }
        foreach ((string key, string option) in Lists)
        {
            foreach (string item in build.TextsOf(key)) yield return $"{option}={item}";
        }
        foreach (Element argument in build.EntriesOf("args")) yield return $"--build-arg={argument.Key}={argument.Text}";
        foreach (Element label in build.EntriesOf("labels")) yield return $"--label={label.Key}={label.Text}";
        if (build["no_cache"].IsOn()) yield return "--no-cache";
        if (build["pull"].IsOn()) yield return "--pull";

        string[] platforms = build.TextsOf("platforms");
        if (service["platform"] is { } only) platforms = [only.Text];
        if (platforms.Length > 0) yield return "--platform=" + string.Join(',', platforms);
    }
}
