// The reverse proxy recipe of the manual, with Traefik and Caddy.
import { caddy, traefik } from '../../support/reverse-proxies.ts';
import { describeProxyRecipe } from './proxy-recipe.ts';

describeProxyRecipe(traefik);
describeProxyRecipe(caddy);
